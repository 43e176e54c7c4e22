/** A real server that the reader is compared with. */
import { Readable } from 'node:stream';
import type { OpenedBackup } from '../../src/archive/opened-backup.ts';
import { sandboxBackup } from '../../src/executor/inspect/sandbox-backup.ts';
import { OpenBaoNode, type ServerHealth } from '../../src/openbao/node.ts';
import type { SnapshotToRead } from '../../src/reader/read-backup.ts';
import { combineShares } from '../../src/reader/shamir.ts';
import { KEY_ENTRIES, readCoreEntries, storedRootKeyIn } from '../../src/sandbox/core-entries.ts';
import { send } from '../servers/http.ts';
import { type OpenBaoNode as Container, type ServerProgram, startAlone } from '../servers/openbao.ts';
import { until } from '../servers/until.ts';

/** Which server, with which seal. Vault has no static seal. */
export interface ServerKind {
  readonly program: ServerProgram;
  readonly seal: 'static' | 'shamir';
}

/** A snapshot, with the seal key that the server had then. */
export interface Snapshot extends SnapshotToRead {
  readonly sealKey: Buffer;
  readonly storedRootKey: Buffer;
}

const { signal } = new AbortController();
const STATIC_KEY = '5e'.repeat(32);
const SHARES = { secret_shares: 5, secret_threshold: 3 };

/**
 * Settings that declare an audit device, and let the API create others. OpenBao stores the devices from its
 * configuration with another mark than those from the API.
 */
const AUDIT = {
  unsafe_allow_api_audit_creation: true,
  audit: [{ file: { declared: { description: 'from the file', options: { file_path: 'discard' } } } }],
};

/** One node with Raft storage, used with its root token. */
export class OracleServer implements AsyncDisposable {
  readonly kind: ServerKind;
  readonly #node: OpenBaoNode;
  readonly #container: Container;
  #token = '';
  #shares: readonly string[] = [];

  private constructor(kind: ServerKind, container: Container) {
    this.kind = kind;
    this.#container = container;
    this.#node = new OpenBaoNode({ timeout: 60_000 }, container.address);
  }

  /** Resolves when it is initialized and active. A Shamir seal needs 3 of 5 keys. */
  static async start(kind: ServerKind): Promise<OracleServer> {
    const { program, seal } = kind;
    const config = {
      initialize: undefined,
      // As in a sandbox, which reads the entries of other engines through it.
      raw_storage_endpoint: true,
      ...(seal === 'shamir' && { seal: undefined }),
      ...(program === 'bao' && AUDIT),
    };
    const container = await startAlone({ program, sealKey: STATIC_KEY, config });
    const server = new OracleServer(kind, container);
    const shares = seal === 'shamir' ? SHARES : { recovery_shares: 1, recovery_threshold: 1 };
    const made = await server.write<{ root_token: string; keys: string[] }>('sys/init', shares);
    server.#token = made.root_token;
    if (seal === 'shamir') server.#shares = made.keys;
    await server.#unseal();
    return server;
  }

  /** What an executor needs to reach it, and to open its backups if it has a Shamir seal. */
  get access(): { readonly container: Container; readonly token: string; readonly keys: readonly string[] } {
    return { container: this.#container, token: this.#token, keys: this.#enoughShares() };
  }

  /** Its product, version and cluster. */
  health(): Promise<ServerHealth> {
    return this.#node.health();
  }

  /** The `data` of the response, or all of it if it has none; undefined if there is nothing at the path. */
  async request<T = unknown>(method: string, path: string, body?: object): Promise<T> {
    const response = await this.#node.request(method, path, { token: this.#token, body });
    return ((response as { data?: unknown } | undefined)?.data ?? response) as T;
  }

  /** {@link request} with POST. */
  write<T = unknown>(path: string, body: object = {}): Promise<T> {
    return this.request('POST', path, body);
  }

  /** Moves a mount, and waits until the server has finished that. */
  async moveMount(from: string, to: string): Promise<void> {
    const { migration_id: id } = await this.write<{ migration_id: string }>('sys/remount', { from, to });
    await until(`${from} has moved`, async () => {
      const { migration_info: info } = await this.request<{ migration_info: { status: string } }>(
        'GET',
        `sys/remount/status/${id}`,
      );
      return info.status === 'success';
    });
  }

  /** Gives the barrier a new key. Entries keep the key that they were written with. */
  async rotateBarrierKey(): Promise<void> {
    await this.write('sys/rotate');
  }

  /** Replaces the root key, and the unseal keys if it has any. */
  async rotateRootKey(): Promise<void> {
    const { program, seal } = this.kind;
    // With a Shamir seal, OpenBao before 2.5.2 loses its unseal keys by this request.
    if (seal === 'static') return this.write('sys/rotate/root');
    const path = program === 'bao' ? 'sys/rotate/root' : 'sys/rekey';
    const { nonce } = await this.write<{ nonce: string }>(`${path}/init`, SHARES);
    for (const key of this.#enoughShares()) {
      const { keys } = await this.write<{ keys?: string[] }>(`${path}/update`, { key, nonce });
      if (keys !== undefined) this.#shares = keys;
    }
  }

  /** Seals and unseals a Shamir seal, so that the server forgets what it has only in memory. */
  async reload(): Promise<void> {
    await this.write('sys/seal');
    await this.#unseal();
  }

  /** @param later milliseconds that are added to its time, so that no test has to wait for a version to expire */
  async snapshot(later = 0): Promise<Snapshot> {
    const headers = { 'x-vault-token': this.#token };
    const { status, body } = await send(`${this.#node.address}/v1/sys/storage/raft/snapshot`, { headers });
    if (status !== 200) throw new Error(`the snapshot was refused with ${status}: ${body.toString()}`);
    const time = new Date(Date.now() + later);
    const storedRootKey = await storedRootKeyOf(body);
    const sealKey = await this.#sealKeyFor(storedRootKey);
    const chunks = () => Promise.resolve(Readable.from([body]));
    return { key: 'oracle.snap', chunks, keys: { sealKeys: [sealKey] }, time, sealKey, storedRootKey };
  }

  /** What it has now, read as a sandbox is. Only reading a deleted version changes the server: that undeletes it. */
  async asBackup(time: Date): Promise<OpenedBackup> {
    const { clusterId = '' } = await this.health();
    const login = { node: this.#node, token: this.#token, signal };
    const backup = sandboxBackup(login, { clusterId, time });
    return {
      ...backup,
      // An undelete would move the end of a version that has yet to expire.
      readVersion: (secret, version, state) =>
        backup.readVersion(
          secret,
          version,
          Date.parse(state.deletion_time) > Date.now() ? { ...state, deletion_time: '' } : state,
        ),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#node.close();
    await this.#container[Symbol.asyncDispose]();
  }

  async #unseal(): Promise<void> {
    for (const key of this.#enoughShares()) await this.write('sys/unseal', { key });
    await until('the server is active', async () => (await this.#container.state()) === 'active');
  }

  async #sealKeyFor(storedRootKey: Buffer): Promise<Buffer> {
    if (this.kind.seal === 'static') return Buffer.from(STATIC_KEY, 'hex');
    const given = { keys: this.#enoughShares(), threshold: SHARES.secret_threshold };
    const combined = await combineShares(given, storedRootKey, signal);
    if (combined === undefined) throw new Error("the server's unseal keys do not open its snapshot");
    return combined.sealKey;
  }

  #enoughShares(): readonly string[] {
    return this.#shares.slice(-SHARES.secret_threshold);
  }
}

async function storedRootKeyOf(snapshot: Buffer): Promise<Buffer> {
  const stored = storedRootKeyIn(await readCoreEntries(Readable.from([snapshot]), KEY_ENTRIES));
  if (stored === undefined) throw new Error('the snapshot has no stored root key');
  return stored;
}
