import type { SelfInitRequest } from '../../src/api/cluster/self-init.ts';
import type { Certificate } from '../../src/base/testing/certificates.ts';
import { initializeStanza } from '../../src/controller/manifests/configuration.ts';
import { tokenIssuer } from './identities.ts';

export const API_PORT = 8200;

/** The claims that the JWT role `backup` requires, as the manual sets it up. */
export const BACKUP_ACCOUNT = {
  namespace: 'openbao',
  name: 'backup-cluster-backup-serviceaccount',
  audience: 'openbao-internal',
} as const;
/** The audience of the JWT role `admin`, which may do everything. */
export const ADMIN_AUDIENCE = 'openbao-tests';

/** One node of a cluster, as its configuration sees it. */
export interface NodePlan {
  /** Its Raft id, and its name in the cluster's network. */
  readonly name: string;
  /** All nodes of the cluster; the first one initializes it. */
  readonly names: readonly string[];
  /** 64 hexadecimal digits. */
  readonly sealKey: string;
  readonly certificate: Certificate | undefined;
  readonly ca: string | undefined;
  /** Settings of the listener that replace ours. */
  readonly listener: Readonly<Record<string, unknown>>;
  /** Settings at the top that replace ours. */
  readonly config: Readonly<Record<string, unknown>>;
}

/** The files that a node finds when it starts, by path. */
export function nodeFiles(plan: NodePlan): Record<string, string> {
  return {
    '/test/config.json': JSON.stringify(nodeConfig(plan)),
    // Both folders have to exist, and an image made from nothing has neither. /tmp takes a snapshot that is restored.
    '/test/data/.keep': '',
    '/tmp/.keep': '',
    ...(plan.certificate && {
      '/test/tls.crt': plan.certificate.cert,
      '/test/tls.key': plan.certificate.key,
    }),
  };
}

function nodeConfig({ name, names, sealKey, certificate, ca, listener, config }: NodePlan): object {
  const scheme = certificate ? 'https' : 'http';
  const isFirst = name === names[0];
  // Autopilot belongs to Raft.
  const requests = selfInit(testTrust()).filter((one) => one.name !== 'autopilot' || !config.storage);
  // OpenBao before 2.5.4 crashes if a restore begins during a round of autopilot. A single node needs no rounds.
  const autopilotInterval = names.length > 1 ? '1s' : '24h';
  return {
    storage: {
      raft: {
        path: '/test/data',
        node_id: name,
        performance_multiplier: 1,
        autopilot_reconcile_interval: autopilotInterval,
        autopilot_update_interval: autopilotInterval,
        ...(!isFirst && {
          retry_join: names
            .filter((other) => other !== name)
            .map((other) => ({
              leader_api_addr: `${scheme}://${other}:${API_PORT}`,
              ...(ca && { leader_ca_cert: ca }),
            })),
        }),
      },
    },
    listener: [
      {
        tcp: {
          address: `0.0.0.0:${API_PORT}`,
          cluster_address: '0.0.0.0:8201',
          // The default of 30 s would cut the upload of a snapshot that is restored on a busy machine.
          http_read_timeout: '10m',
          ...(certificate ? { tls_cert_file: '/test/tls.crt', tls_key_file: '/test/tls.key' } : { tls_disable: true }),
          ...listener,
        },
      },
    ],
    api_addr: `${scheme}://${name}:${API_PORT}`,
    cluster_addr: `https://${name}:8201`,
    enable_response_header_raft_node_id: true,
    seal: { static: { current_key_id: 'test-key', current_key: sealKey } },
    // Only one node may initialize: each further one would found a cluster of its own.
    ...(isFirst && initializeStanza({ tests: requests })),
    ...config,
  };
}

/** Trusts the tokens that the test process signs. */
export function testTrust(): Trust {
  const keys = [tokenIssuer().publicKey];
  return { issuer: 'https://kubernetes.default.svc', keys, backup: BACKUP_ACCOUNT };
}

/** The identities that the logins of {@link selfInit} accept. */
export interface Trust {
  /** Who signs tokens: its name, and its public keys as PEM. */
  readonly issuer: string;
  readonly keys: readonly string[];
  /** The ServiceAccount that may log in as `backup`, and the audience of its token. */
  readonly backup: { readonly namespace: string; readonly name: string; readonly audience: string };
}

/** Self-initialization requests: logins for tests and backups, and a KV mount. */
export function selfInit({ issuer, keys, backup }: Trust): SelfInitRequest[] {
  const write = (name: string, path: string, data: SelfInitRequest['data']): SelfInitRequest => ({
    name,
    path,
    data,
    operation: 'update',
  });
  const role = (audience: string, more: object): object => ({
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: [audience],
    ...more,
  });
  return [
    write('secrets', 'sys/mounts/secret', { type: 'kv', options: { version: '1' } }),
    // A new node waits 10 s for its vote by default.
    write('autopilot', 'sys/storage/raft/autopilot/configuration', { server_stabilization_time: '1s' }),
    write('jwt', 'sys/auth/jwt', { type: 'jwt' }),
    write('keys', 'auth/jwt/config', { bound_issuer: issuer, jwt_validation_pubkeys: keys }),
    write('backup_policy', 'sys/policies/acl/backup', {
      policy: 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }',
    }),
    write('backup_role', 'auth/jwt/role/backup', {
      ...role(backup.audience, { token_policies: ['backup'], token_ttl: '1h' }),
      bound_claims: {
        '/kubernetes.io/namespace': backup.namespace,
        '/kubernetes.io/serviceaccount/name': backup.name,
      },
    }),
    write('admin_policy', 'sys/policies/acl/admin', {
      policy: 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }',
    }),
    write('admin_role', 'auth/jwt/role/admin', {
      ...role(ADMIN_AUDIENCE, { token_policies: ['admin'], token_ttl: '12h' }),
    }),
  ];
}
