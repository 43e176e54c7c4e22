import { isDeepStrictEqual } from 'node:util';
import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { Failure } from '../../base/failure.ts';
import type { Secret } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { subjectOf } from '../../model/backup-login.ts';
import { labelsOf } from '../../model/names.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { recoveryKey } from '../../seal-keys/recovery-key.ts';
import { CONFIGURATION_FILE, initializeStanza, memberConfiguration } from '../manifests/configuration.ts';
import type { ClusterContext } from '../model/context.ts';
import { DEFAULT_BACKUP_ROLE } from '../model/default-logins.ts';
import { readPreviousKeyId, readSealKey } from '../model/secrets.ts';
import { wantedImage } from '../model/settings.ts';
import type { TokenIssuer } from '../model/token-issuer.ts';
import { backupRequests } from './admin-token.ts';
import { administratorRequests } from './administrator.ts';
import { closingRequests, identityOf, loginRequests, recoveryRequests } from './operator-login.ts';
import { privilegeRequests } from './privileges.ts';
import { setUpMark } from './set-up-mark.ts';

/**
 * The configuration of the first member with what it sets OpenBao up with: the operator's own login first, then what
 * the user asks for. It exists only until that is done. A member that lost its volume later must join the others, and
 * not set up another OpenBao.
 * @param adminPassword that of the first administrator, if the operator creates the logins
 * @throws {Failure} `config` for a request that OpenBao refuses in any case
 */
export async function bootstrapSecret(ctx: ClusterContext, adminPassword?: string): Promise<KubeManifest<Secret>> {
  const { operator, cluster, names, spec, signal } = ctx;
  refuseAuditDevices(spec);
  const issuer = await operator.tokenIssuer.read(names.namespace, signal);
  const backups = { namespace: names.namespace, name: names.backupAccount };
  const completed = spec.selfInit.requests.map((request) => withDefaults(request, issuer, backups));
  for (const { request, changes } of completed) {
    for (const change of changes) {
      const note = `spec.selfInit.requests, ${request.name}: ${change}`;
      operator.events.record(cluster, {
        type: 'Normal',
        reason: 'SelfInitCompleted',
        action: 'SelfInit',
        note,
      });
    }
  }
  const identity = identityOf(ctx, issuer);
  const sealKey = await readSealKey(ctx);
  const first = {
    image: wantedImage(spec, operator.settings),
    members: 1,
    unsealKeyId: sealKey === undefined ? '' : digestOf(sealKey),
    previousKeyId: await readPreviousKeyId(ctx),
  };
  const configuration = {
    ...memberConfiguration(names, spec, first),
    // Why a request failed is printed before the log, which OpenBao buffers until then, and Kubernetes keeps no more
    // than the last 2 KiB of both.
    log_level: 'error',
    ...initializeStanza({
      operator: loginRequests(identity, setUpMark(cluster)),
      recovery: sealKey === undefined ? [] : recoveryRequests(recoveryKey(sealKey)),
      privileges: privilegeRequests(identity, spec),
      defaults: adminPassword === undefined ? [] : defaultRequests(ctx, issuer, adminPassword),
      user: completed.map(({ request }) => request),
      logging: logLevelRequests(spec),
      closing: closingRequests(identity),
    }),
  };
  return {
    metadata: {
      name: names.bootstrap,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'server'),
    },
    data: {
      [CONFIGURATION_FILE]: Buffer.from(JSON.stringify(configuration, undefined, 2)).toString('base64'),
    },
  };
}

/** Gives the first member the log level of the others, once its set-up can hardly fail any more. */
function logLevelRequests({ configuration, env = [] }: ClusterSpec): SelfInitRequest[] {
  // A variable overrides the configuration, so it has applied from the start.
  if (env.some(({ name }) => /^(BAO|VAULT)_LOG_LEVEL$/.test(name))) return [];
  const data = { level: configuration?.['log_level'] ?? 'info' };
  return [{ name: 'level', operation: 'update', path: 'sys/loggers', allowFailure: true, data }];
}

/**
 * The logins of backups and of the first administrator. The former comes without `spec.backup` too, so that it can be
 * added later.
 */
function defaultRequests(
  { operator, names, spec }: ClusterContext,
  issuer: TokenIssuer,
  adminPassword: string,
): SelfInitRequest[] {
  if (spec.backup !== undefined && issuer.keys.length === 0) {
    const message =
      'spec.backup: the operator cannot create the login of backups: ' +
      'this Kubernetes cluster does not publish its keys, because its ' +
      'service account issuer is no https URL';
    throw new Failure('config', message, {
      hint:
        'Leave spec.backup out until the cluster is ready, then add it with tokenSecretRef, ' +
        'as the manual shows under "The login of backups".',
    });
  }
  const { audience } = operator.settings;
  const backups = {
    role: DEFAULT_BACKUP_ROLE,
    authPath: undefined,
    audience,
    namespace: names.namespace,
    account: names.backupAccount,
  };
  return [...backupRequests({ backups, issuer }), ...administratorRequests(adminPassword)];
}

/**
 * Throws if `spec.selfInit` requests an audit device. OpenBao takes audit devices from its configuration only, and
 * rejects a request for one with just "invalid request".
 */
function refuseAuditDevices({ selfInit, configuration }: ClusterSpec): void {
  if (configuration?.unsafe_allow_api_audit_creation !== undefined) return;
  const request = selfInit.requests.find(
    ({ path, operation, data, allowFailure = false }) =>
      // A namespace may come first, but so may a mount with secrets.
      /(^|\/)sys\/audit\/./.test(path) &&
      data?.type !== undefined &&
      ['create', 'update'].includes(operation) &&
      !allowFailure,
  );
  if (request === undefined) return;
  throw new Failure(
    'config',
    `spec.selfInit.requests, ${request.name}: OpenBao does not accept audit devices by a request to ${request.path}`,
    { hint: 'Declare the device in spec.configuration.audit, as the manual shows under "Audit log".' },
  );
}

/** A ServiceAccount. */
export interface BackupAccount {
  readonly namespace: string;
  readonly name: string;
}

/** A request as it is sent, and what was completed in it. */
export interface CompletedRequest {
  readonly request: SelfInitRequest;
  /** Sentences for an event: what was changed, and why. */
  readonly changes: readonly string[];
}

/** Names of the API server that guides use for its issuer, whatever it really is. */
const IN_CLUSTER_ALIASES = new Set([
  'https://kubernetes.default.svc',
  'https://kubernetes.default.svc.cluster.local',
  'kubernetes/serviceaccount',
]);
/** What guides write where the reader has to put a key. */
const PLACEHOLDER = /^<[A-Z0-9_ ]+>$/;

type Data = Readonly<Record<string, unknown>>;

/**
 * Completes requests that follow the usual guide to JWT auth and that OpenBao would refuse, or that never match.
 *
 * There are five rules, and none touches a value that would have worked: a role without `user_claim`; claims of
 * Kubernetes that are no JSON pointers; a role for the backups of this cluster that names another namespace; the
 * in-cluster alias where the issuer is another one; a placeholder for the keys.
 * @param backups the ServiceAccount with which backups of this cluster log in
 */
export function withDefaults(request: SelfInitRequest, tokens: TokenIssuer, backups: BackupAccount): CompletedRequest {
  const { data, path, operation } = request;
  if (data === undefined || !['create', 'update'].includes(operation)) return { request, changes: [] };
  const changes: string[] = [];
  let completed: Data = data;
  if (/^auth\/[^/]+\/role\//.test(path) && data.role_type === 'jwt') completed = completeRole(data, backups, changes);
  else if (/^auth\/[^/]+\/config$/.test(path)) completed = completeConfig(data, tokens, changes);
  return { request: { ...request, data: completed }, changes };
}

function completeRole(data: Data, backups: BackupAccount, changes: string[]): Data {
  const completed: Record<string, unknown> = { ...data };
  if (data.user_claim === undefined) {
    completed.user_claim = 'sub';
    changes.push('user_claim is set to sub: OpenBao refuses a role without it');
  }
  const claims = Object.entries((data.bound_claims ?? {}) as Data);
  const bare = claims.filter(([name]) => name.startsWith('kubernetes.io/')).map(([name]) => name);
  if (bare.length > 0) {
    completed.bound_claims = Object.fromEntries(
      claims.map(([name, value]) => [bare.includes(name) ? `/${name}` : name, value]),
    );
    changes.push(`${bare.join(' and ')} got a leading slash: OpenBao finds nested claims by JSON pointer`);
  }
  return inNamespace(completed, backups, changes);
}

/**
 * Binds a role for the ServiceAccount of backups to this cluster's namespace. Guides name the namespace in which their
 * cluster runs. Elsewhere there is no such account, and the login would never match.
 */
function inNamespace(role: Data, { namespace, name }: BackupAccount, changes: string[]): Data {
  const claims = (role.bound_claims ?? {}) as Data;
  const subject = subjectOf({ namespace, account: name });
  const isSubject = typeof role.bound_subject === 'string' && role.bound_subject.endsWith(`:${name}`);
  // A pattern may be meant for other places as well.
  const isExact = role.bound_claims_type !== 'glob';
  const isClaim = isExact && claims[ACCOUNT_CLAIM] === name && typeof claims[NAMESPACE_CLAIM] === 'string';
  const completed = {
    ...role,
    ...(isSubject && { bound_subject: subject }),
    ...(isClaim && { bound_claims: { ...claims, [NAMESPACE_CLAIM]: namespace } }),
  };
  if (isDeepStrictEqual(completed, role)) return role;
  changes.push(`the namespace of ${name} is set to ${namespace}, where this cluster runs`);
  return completed;
}

const NAMESPACE_CLAIM = '/kubernetes.io/namespace';
const ACCOUNT_CLAIM = '/kubernetes.io/serviceaccount/name';

function completeConfig(data: Data, tokens: TokenIssuer, changes: string[]): Data {
  const completed: Record<string, unknown> = { ...data };
  const { bound_issuer: issuer, jwt_validation_pubkeys: keys } = data;
  const isAlias = typeof issuer === 'string' && IN_CLUSTER_ALIASES.has(issuer);
  if (isAlias && !['', issuer].includes(tokens.issuer)) {
    completed.bound_issuer = tokens.issuer;
    changes.push(`bound_issuer is set to ${tokens.issuer}, which this Kubernetes cluster puts into its tokens`);
  }
  if (Array.isArray(keys) && keys.some((key) => typeof key === 'string' && PLACEHOLDER.test(key))) {
    if (tokens.keys.length === 0) throw keysHidden();
    completed.jwt_validation_pubkeys = tokens.keys;
    changes.push('jwt_validation_pubkeys holds the keys of this Kubernetes cluster in place of the placeholder');
  }
  return completed;
}

function keysHidden(): Failure {
  const message =
    'spec.selfInit.requests: jwt_validation_pubkeys has a placeholder, ' +
    'and this Kubernetes cluster does not publish its keys, ' +
    'because its service account issuer is no https URL';
  return new Failure('config', message, {
    hint:
      'Put the public key of --service-account-key-file of the API server in its place, ' +
      'and --service-account-issuer into bound_issuer.',
  });
}
