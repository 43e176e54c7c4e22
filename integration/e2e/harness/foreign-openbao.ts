import { IMAGES } from '../../../emulators/images.ts';
import { podSecurity } from '../../../src/controller/manifests/security-context.ts';
import { type Desired, desired } from '../../../src/kube/apply.ts';
import { ConfigMap, Pod, Service, StatefulSet } from '../../../src/kube/kinds.ts';
import { until } from '../../servers/until.ts';
import type { NamespaceAccess } from './access.ts';
import { CPU_SHARE } from './cpu-share.ts';

const CONFIGURATION = `
  disable_mlock = true
  listener "tcp" {
    address = "[::]:8200"
    cluster_address = "[::]:8201"
    tls_disable = true
  }
`;
const RAFT = 'storage "raft" { path = "/openbao/data" }';

/** What differs from a server with a Shamir seal. */
export interface ForeignOptions {
  /** A stanza `seal`, if it unseals itself. */
  readonly seal?: string;
  /** Its stanza `storage`, if that is not Raft in the whole volume. */
  readonly storage?: string;
  /** Secrets that its pod finds in `/secrets`, each in a folder of its name. */
  readonly secrets?: readonly string[];
  /** Whether its data is in the claim `data-<pod>`, and so outlasts the pod. */
  readonly hasVolume?: boolean;
  /** The number of its pods. Only the first is initialized. */
  readonly replicas?: number;
}

/**
 * An unmanaged OpenBao, as the official chart sets it up: http, Raft storage and a Shamir seal. It is
 * operated only through `kubectl exec … -- bao …`.
 */
export class ForeignOpenBao {
  /** Its address, as pods of its namespace reach it. */
  readonly address: string;
  readonly #space: NamespaceAccess;
  readonly #pod: string;
  /** Undefined for a server that unseals itself. */
  readonly unsealKey: string | undefined;
  readonly #rootToken: string;

  private constructor(space: NamespaceAccess, name: string, { unsealKey, rootToken }: Keys) {
    this.#space = space;
    this.#pod = `${name}-0`;
    this.unsealKey = unsealKey;
    this.#rootToken = rootToken;
    this.address = `http://${name}-internal:8200`;
  }

  /** Resolves when it is unsealed and active. */
  static async start(space: NamespaceAccess, name: string, options: ForeignOptions = {}): Promise<ForeignOpenBao> {
    await space.apply(...foreignObjects(name, options));
    const pod = `${name}-0`;
    await space.until(Pod, pod, 'runs', ({ status }) => status?.phase === 'Running');
    const init = options.seal === undefined ? INIT : INIT_SEALED;
    const output = await until('OpenBao is initialized', () => space.kubectl('exec', pod, '--', ...init), TIMEOUT_MS);
    const keys = JSON.parse(output) as { unseal_keys_b64: string[]; root_token: string };
    const [unsealKey] = keys.unseal_keys_b64;
    const openbao = new ForeignOpenBao(space, name, { unsealKey, rootToken: keys.root_token });
    if (unsealKey !== undefined) await openbao.unseal();
    await until('it leads', () => openbao.bao(['secrets', 'enable', '-path=secret', 'kv']), TIMEOUT_MS);
    return openbao;
  }

  /**
   * Types a command of `bao` with the root token.
   * @param keys those of the server whose data this one has got by a restore
   */
  bao(command: readonly string[], keys: ForeignOpenBao = this): Promise<string> {
    return keys.typeAt(this.#pod, command);
  }

  /** Types a command of `bao` with the root token in another pod, whose server has the data of this one. */
  typeAt(pod: string, command: readonly string[], ...env: readonly string[]): Promise<string> {
    const token = `BAO_TOKEN=${this.#rootToken}`;
    return this.#space.kubectl('exec', pod, '--', 'env', token, ...env, 'bao', ...command);
  }

  /** Runs a script in its pod, with the root token. */
  shell(script: string): Promise<string> {
    return this.#space.kubectl('exec', this.#pod, '--', 'env', `BAO_TOKEN=${this.#rootToken}`, 'sh', '-ec', script);
  }

  /** Unseals it; see {@link bao} for `keys`. */
  async unseal(keys: ForeignOpenBao = this): Promise<void> {
    await this.bao(['operator', 'unseal', keys.unsealKey ?? '']);
  }
}

interface Keys {
  readonly unsealKey: string | undefined;
  readonly rootToken: string;
}

/** Timeout for each step of the start. */
const TIMEOUT_MS = 300_000;

const INIT = ['bao', 'operator', 'init', '-key-shares=1', '-key-threshold=1', '-format=json'];
const INIT_SEALED = ['bao', 'operator', 'init', '-format=json'];

const DATA_CLAIM = {
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
};

/** The objects that the official chart would make for a server. The operator sees pods with their name label. */
export function foreignObjects(name: string, options: ForeignOptions): Desired[] {
  const { seal = '', storage = RAFT, secrets = [], hasVolume, replicas = 1 } = options;
  const labels = { 'app.kubernetes.io/name': 'openbao', 'app.kubernetes.io/instance': name };
  const api = `http://$(POD_NAME).${name}-internal:8200`;
  const container = {
    name: 'openbao',
    image: IMAGES.openbao,
    command: ['bao', 'server', '-config=/openbao/config/server.hcl'],
    env: [
      { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      { name: 'BAO_ADDR', value: 'http://127.0.0.1:8200' },
      { name: 'BAO_API_ADDR', value: api },
      { name: 'BAO_CLUSTER_ADDR', value: api.replace('http:', 'https:').replace('8200', '8201') },
    ],
    readinessProbe: { httpGet: { path: '/v1/sys/health?standbyok=true', port: 8200 }, periodSeconds: 5 },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'config', mountPath: '/openbao/config' },
      { name: 'data', mountPath: '/openbao/data' },
      { name: 'tmp', mountPath: '/tmp' },
      ...secrets.map((secret) => ({ name: secret, mountPath: `/secrets/${secret}` })),
    ],
  };
  const spec = {
    securityContext: podSecurity({}),
    containers: [{ ...container, resources: CPU_SHARE }],
    volumes: [
      { name: 'config', configMap: { name } },
      ...(hasVolume ? [] : [{ name: 'data', emptyDir: {} }]),
      { name: 'tmp', emptyDir: {} },
      ...secrets.map((secretName) => ({ name: secretName, secret: { secretName } })),
    ],
  };
  return [
    desired(ConfigMap, { metadata: { name }, data: { 'server.hcl': [CONFIGURATION, storage, seal].join('\n') } }),
    desired(Service, {
      metadata: { name: `${name}-internal` },
      spec: {
        clusterIP: 'None',
        publishNotReadyAddresses: true,
        selector: labels,
        ports: [{ port: 8200 }],
      },
    }),
    desired(StatefulSet, {
      metadata: { name },
      spec: {
        replicas,
        serviceName: `${name}-internal`,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
        ...(hasVolume && { podManagementPolicy: 'Parallel', volumeClaimTemplates: [DATA_CLAIM] }),
      },
    }),
  ];
}
