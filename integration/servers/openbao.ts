import { randomBytes } from 'node:crypto';
import type { JWTPayload } from 'jose';
import { Network, type StartedNetwork, type StartedTestContainer } from 'testcontainers';
import { IMAGES } from '../../emulators/images.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { sleep } from '../../src/base/time.ts';
import { container, copies, publishedAddress, signalAndWait } from './container.ts';
import { HOST_FROM_CONTAINERS } from './discovery.ts';
import { serviceAccount, tokenIssuer } from './identities.ts';
import { type NodeState, OpenBaoClient, stateOf, STATES } from './openbao-client.ts';
import { ADMIN_AUDIENCE, API_PORT, BACKUP_ACCOUNT, nodeFiles } from './openbao-config.ts';
import { until } from './until.ts';
import { initializeVault, VAULT_CONFIG } from './vault.ts';

/** The image of each server, by the name of its program. */
export const SERVER_IMAGES = { bao: IMAGES.openbao, vault: IMAGES.vault } as const;
/** The program of OpenBao, or that of Vault. */
export type ServerProgram = keyof typeof SERVER_IMAGES;

/** Options of a test cluster. */
export interface OpenBaoOptions {
  /** Raft nodes: 1 unless given. */
  readonly nodes?: 1 | 3;
  /** Whether it speaks https with a certificate of the test authority. */
  readonly tls?: boolean;
  /** 64 hexadecimal digits; that of another server makes this one able to read its snapshots. */
  readonly sealKey?: string;
  /** Settings of the listener, such as `http_read_timeout`. */
  readonly listener?: Readonly<Record<string, unknown>>;
  /** Further settings at the top of the server's configuration. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Another image than the pinned one. */
  readonly image?: string;
  /** `vault` starts a Vault instead, which has no static seal: `config` has to name another auto seal. */
  readonly program?: ServerProgram;
}

/** One node of a running cluster. */
export class OpenBaoNode {
  readonly name: string;
  readonly #container: StartedTestContainer;
  readonly #ca: string | undefined;

  constructor(name: string, started: StartedTestContainer, ca: string | undefined) {
    this.name = name;
    this.#container = started;
    this.#ca = ca;
  }

  /** Its address on this machine. It changes with a restart, and a stopped node has none. */
  get address(): string {
    return publishedAddress(this.#container, API_PORT, this.#ca !== undefined);
  }

  /** Its address for other containers, if it is a cluster of its own. */
  addressForContainers(): string {
    return `http${this.#ca === undefined ? '' : 's'}://${this.#container.getIpAddress('bridge')}:${API_PORT}`;
  }

  /** The state that the node reports. */
  state(): Promise<NodeState> {
    return stateOf(this.address, this.#ca);
  }

  /** Asks the server to end, as Kubernetes does, and waits until it has. */
  stop(): Promise<void> {
    return signalAndWait(this.#container, 'SIGTERM');
  }

  /** Ends the server without a warning. */
  kill(): Promise<void> {
    return signalAndWait(this.#container, 'SIGKILL');
  }

  /** Changes the settings of its listener as people do: in the file, and with a restart. */
  async configureListener(settings: object): Promise<void> {
    const added = JSON.stringify(settings).slice(1, -1);
    await this.#container.exec(['sed', '-i', `s/"tcp":{/&${added},/`, '/test/config.json']);
    await this.#container.restart();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#container.stop({ timeout: 0 });
  }
}

/**
 * A real OpenBao cluster with Raft storage, unsealed by a static key and set up by declarative self-initialization.
 *
 * Its JWT role `backup` may read the snapshot and nothing else; {@link jwt} makes tokens for it. There is no audit
 * device.
 */
export class OpenBaoServer extends OpenBaoClient {
  readonly nodes: readonly OpenBaoNode[];
  readonly sealKey: string;
  readonly #resources: AsyncDisposableStack;
  readonly #begun = performance.now();

  private constructor(
    nodes: readonly OpenBaoNode[],
    access: { readonly ca: string | undefined; readonly sealKey: string },
    resources: AsyncDisposableStack,
  ) {
    super({
      addresses: nodes.map(({ address }) => address),
      ca: access.ca,
      adminJwt: () => tokenIssuer().sign(serviceAccount('tests', 'admin', ADMIN_AUDIENCE)),
    });
    this.nodes = nodes;
    this.sealKey = access.sealKey;
    this.#resources = resources;
  }

  /** Resolves when the cluster has a leader and every node has a vote. */
  static async start(options: OpenBaoOptions = {}): Promise<OpenBaoServer> {
    const sealKey = options.sealKey ?? newSealKey();
    const ca = options.tls ? (await authority()).pem : undefined;
    const names = Array.from({ length: options.nodes ?? 1 }, (_, index) => `node-${index}`);
    await using resources = new AsyncDisposableStack();
    const network = names.length > 1 ? resources.use(await new Network().start()) : undefined;
    const launch = async (name: string): Promise<OpenBaoNode> =>
      resources.use(await startNode(name, { options, names, sealKey, ca, network }));

    const [first = '', ...others] = names;
    const leader = await launch(first);
    if (options.program === 'vault') await initializeVault(leader.address, ca);
    await until(`${first} is initialized and active`, async () => (await leader.state()) === 'active');
    const nodes = [leader, ...(await Promise.all(others.map(launch)))];
    const server = new OpenBaoServer(nodes, { ca, sealKey }, resources.move());
    await server.untilWhole();
    return server;
  }

  /** The token of a backup's ServiceAccount, which the role `backup` accepts unless `claims` spoil it. */
  jwt(claims: JWTPayload = {}): Promise<string> {
    const { namespace, name, audience } = BACKUP_ACCOUNT;
    return tokenIssuer().sign({ ...serviceAccount(namespace, name, audience), ...claims });
  }

  /** The active node; waits while there is none. */
  leader(): Promise<OpenBaoNode> {
    return until('the cluster has a leader', async () => {
      const states = await Promise.all(this.nodes.map((node) => node.state()));
      return this.nodes[states.indexOf('active')];
    });
  }

  /** Resolves when one node is active and all others are its standbys, each with a vote. */
  async untilWhole(): Promise<void> {
    await until(`all ${this.nodes.length} nodes have a vote`, async () => {
      const states = await Promise.all(this.nodes.map((node) => node.state()));
      const standbys = states.filter((state) => state === 'standby').length;
      return standbys === this.nodes.length - 1 && (await this.voters()).length === this.nodes.length;
    });
  }

  /** The names of the nodes that have a vote. */
  async voters(): Promise<string[]> {
    return (await this.peers()).filter(({ voter }) => voter).map(({ node_id: name }) => name);
  }

  /** Makes the leader step down, and resolves when it has accepted the request. */
  stepDown(): Promise<void> {
    return this.write('sys/step-down', {});
  }

  /** Seals the leader: it stays sealed until its process is started again. */
  async seal(): Promise<void> {
    await sleep(this.#begun + UNSEALS_ITSELF_MS - performance.now());
    await this.write('sys/seal', {});
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }
}

/**
 * A single node as it starts, in whatever state that is: `config` may leave out `initialize`, or name another storage
 * than Raft.
 * @param among the nodes of its cluster, if it has others
 */
export async function startAlone(
  { sealKey = newSealKey(), ...options }: OpenBaoOptions,
  { name = 'node-0', names = [name], network }: Partial<Among> = {},
): Promise<OpenBaoNode> {
  const ca = options.tls ? (await authority()).pem : undefined;
  return startNode(name, { options, names, sealKey, ca, network });
}

/** The place of a node in its cluster. */
export interface Among {
  readonly name: string;
  readonly names: readonly string[];
  readonly network: StartedNetwork | undefined;
}

const newSealKey = (): string => randomBytes(32).toString('hex');

/** Milliseconds after its start during which a server may retry auto-unseal. */
const UNSEALS_ITSELF_MS = 6_000;

/** What all nodes of a cluster have in common. */
interface Cluster {
  readonly options: OpenBaoOptions;
  readonly names: readonly string[];
  readonly sealKey: string;
  readonly ca: string | undefined;
  readonly network: StartedNetwork | undefined;
}

async function startNode(name: string, cluster: Cluster): Promise<OpenBaoNode> {
  const { options, names, sealKey, ca, network } = cluster;
  const { program = 'bao', image = SERVER_IMAGES[program] } = options;
  const isVault = program === 'vault';
  const files = nodeFiles({
    name,
    names,
    sealKey,
    ca,
    certificate: ca ? await (await authority()).issue(name, 'localhost', '127.0.0.1') : undefined,
    listener: options.listener ?? {},
    config: { ...(isVault && VAULT_CONFIG), ...options.config },
  });
  const node = container(image, API_PORT, {
    tls: ca !== undefined,
    path: '/v1/sys/health',
    statuses: Object.keys(STATES).map(Number),
  })
    .withEntrypoint([program])
    .withCommand(['server', '-config=/test/config.json'])
    .withUser('0')
    .withExtraHosts([HOST_FROM_CONTAINERS])
    .withCopyContentToContainer(copies(files));
  // The published program has this file capability, and cannot be executed in a container without it.
  if (isVault) node.withAddedCapabilities('IPC_LOCK');
  if (network) node.withNetwork(network).withNetworkAliases(name);
  return new OpenBaoNode(name, await node.start(), ca);
}
