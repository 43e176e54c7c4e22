import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { enterKey } from '../servers/enter-key.ts';
import { until } from '../servers/until.ts';
import type { CommandResult, ExecutorContainer } from './executor-container.ts';

const PATH = '/openbao:/usr/bin';

/** What a server starts with. */
export interface OwnServerOptions {
  readonly port: number;
  /** What starts it: `bao`, `vault`, or another command. */
  readonly program?: string;
  /** Its `node_id`, which has to differ from those of the servers that it joins. */
  readonly id?: string;
  /** Its stanza `seal`; a Shamir seal without one. */
  readonly seal?: string;
  /** Further lines of its configuration. */
  readonly config?: string;
  /** Threshold and number of its unseal or recovery keys. */
  readonly shares?: readonly [threshold: number, count: number];
}

/**
 * A server beside the executor, as on a user's machine: it keeps its address over a restart, and is operated with its
 * own program.
 */
export class OwnServer implements AsyncDisposable {
  readonly address: string;
  /** Its configuration. */
  readonly file: string;
  token = '';
  /** As many unseal or recovery keys as it needs. */
  keys: readonly string[] = [];
  readonly #machine: ExecutorContainer;
  #options: OwnServerOptions;

  private constructor(machine: ExecutorContainer, folder: string, options: OwnServerOptions) {
    this.#machine = machine;
    this.#options = options;
    this.address = `http://127.0.0.1:${options.port}`;
    this.file = join(folder, `${options.port}.hcl`);
  }

  /**
   * Starts and initializes a server, with a KV engine of version 1 at `secret/`.
   * @param folder a folder that the machine sees
   */
  static async start(machine: ExecutorContainer, folder: string, options: OwnServerOptions): Promise<OwnServer> {
    const server = await OwnServer.startEmpty(machine, folder, options);
    const { seal = '', shares: [threshold, count] = [1, 1] } = options;
    const kind = seal === '' ? 'key' : 'recovery';
    const printed = await server.shell(
      `bao operator init -format=json -${kind}-shares=${count} -${kind}-threshold=${threshold}`,
    );
    const made = JSON.parse(printed) as Record<'unseal_keys_hex' | 'recovery_keys_hex', string[]> & {
      root_token: string;
    };
    server.token = made.root_token;
    server.keys = (seal === '' ? made.unseal_keys_hex : made.recovery_keys_hex).slice(0, threshold);
    if (seal === '') await server.enter('bao operator unseal', server.keys);
    await until('the server is active', () => server.shell('bao write sys/mounts/secret type=kv'));
    return server;
  }

  /** Starts a server that is not initialized. */
  static async startEmpty(machine: ExecutorContainer, folder: string, options: OwnServerOptions): Promise<OwnServer> {
    const server = new OwnServer(machine, folder, options);
    await server.restart();
    return server;
  }

  /**
   * Starts it again, by default with the same seal.
   * @param listener a further line for its listener
   */
  async restart(seal = this.#options.seal ?? '', listener = ''): Promise<void> {
    const { port, id = 'one', program = 'bao', config = '' } = this.#options;
    await this[Symbol.asyncDispose]();
    const lines = [
      'disable_mlock = true',
      `api_addr = "${this.address}"`,
      `cluster_addr = "http://127.0.0.1:${port + 1}"`,
      `storage "raft" { path = "/var/tmp/${port}", node_id = "${id}", performance_multiplier = 1 }`,
      `listener "tcp" { address = "127.0.0.1:${port}", tls_disable = 1\n${listener} }`,
      seal,
      config,
    ];
    await writeFile(this.file, lines.join('\n'));
    const data = `/var/tmp/${port}`;
    await this.shell(
      `mkdir -p ${data}; : >${data}.log; ` +
        `${program} server -config=${this.file} >>${data}.log 2>&1 & echo $! >${data}.pid`,
    );
    await until('the server has started', () => this.shell(`grep 'server started' ${data}.log`));
  }

  /** Starts it again with another program, and enters its unseal keys. */
  async upgrade(program: string): Promise<void> {
    this.#options = { ...this.#options, program };
    await this.restart();
    await this.enter('bao operator unseal', this.keys);
  }

  /** Runs a command once for each key. */
  async enter(command: string, keys: readonly string[]): Promise<void> {
    const status = (): Promise<string> => this.shell('bao status -format=json');
    for (const key of keys) await enterKey(() => this.shell(`${command} ${key}`), status);
  }

  /** Runs a script with its address, and by default its token. */
  async shell(script: string, token = this.token): Promise<string> {
    const env = { PATH, VAULT_ADDR: this.address, VAULT_TOKEN: token };
    const { exitCode, output } = await this.#machine.run(['sh', '-ec', script], env);
    if (exitCode !== 0) throw new Error(`${script}: ${output}`);
    return output;
  }

  /** Runs the executor with its address and token. */
  execute(...args: readonly string[]): Promise<CommandResult> {
    return this.#machine.execute(args, { PATH, BAO_ADDR: this.address, BAO_TOKEN: this.token });
  }

  /** Ends its process, and waits until the port is free. */
  async [Symbol.asyncDispose](): Promise<void> {
    const file = `/var/tmp/${this.#options.port}.pid`;
    const isRunning = `grep -qs 'State:.[RSD]' /proc/$(cat ${file})/status`;
    await this.shell(
      `[ -e ${file} ] || exit 0; kill $(cat ${file}); while ${isRunning}; do sleep 0.1; done; rm ${file}`,
    );
  }
}
