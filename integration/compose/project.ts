/** A user's Compose project with an OpenBao, and the shell in which that user types. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { stringify } from 'yaml';
import { IMAGES } from '../../emulators/images.ts';
import { ensureCompose } from '../../scripts/compose.ts';
import { ownerLabel } from '../../scripts/orphans.ts';
import { run } from '../../scripts/run.ts';
import { shellWord } from '../../src/base/shell.ts';
import { Folder } from '../servers/folder.ts';
import { until } from '../servers/until.ts';

const SERVER_CONFIGURATION = `disable_mlock = true
api_addr = "http://openbao:8200"
cluster_addr = "http://openbao:8201"
listener "tcp" { address = "0.0.0.0:8200", tls_disable = true }
`;
const RAFT = 'storage "raft" { path = "/openbao/file", node_id = "one", performance_multiplier = 1 }';
const STATIC_SEAL = 'seal "static" { current_key_id = "one", current_key = "file:///openbao/seal/key" }';
/** Makes the seal key at the first start. Only the server's user may read it. */
const MAKE_KEY = '[ -e /openbao/seal/key ] || (umask 77; head -c 32 /dev/urandom >/openbao/seal/key)';

/** Milliseconds after which a terminal is closed, such as at a question that has no reply. */
const TERMINAL_TIMEOUT_MS = 120_000;

/** What a project has. */
export interface ProjectOptions {
  readonly seal: 'static' | 'shamir';
  /** The server's stanza `storage`, if that is not Raft. */
  readonly storage?: string;
  /** Further services, by their names. */
  readonly services?: Readonly<Record<string, object>>;
}

/** A running project whose service `openbao` is unsealed, and has a KV engine at `secret/`. */
export class ComposeProject implements AsyncDisposable {
  /** The user's home folder, in which Docker finds Compose and the engine without any variable. */
  readonly home: string;
  readonly folder: string;
  rootToken = '';
  /** The one unseal key of a Shamir seal. */
  unsealKey = '';
  readonly #scratch: Folder;

  private constructor(scratch: Folder) {
    this.#scratch = scratch;
    this.home = scratch.address;
    this.folder = join(this.home, `project-${randomBytes(4).toString('hex')}`);
  }

  static async start(options: ProjectOptions): Promise<ComposeProject> {
    await using resources = new AsyncDisposableStack();
    const project = new ComposeProject(await Folder.start());
    await project.#writeFiles(options);
    await project.#installCompose();
    resources.use(project);
    await project.compose('up', '--detach', '--pull=never');
    await project.#initialize(options);
    resources.move();
    return project;
  }

  /** Runs `docker compose` in the project, and returns its output. */
  compose(...args: readonly string[]): Promise<string> {
    return run('docker', ['compose', ...args], this.#shell()).then(stripVTControlCharacters);
  }

  /** Runs `bao` in the server's container, with the root token. */
  bao(...args: readonly string[]): Promise<string> {
    const variables = ['--env=BAO_ADDR=http://127.0.0.1:8200', `--env=BAO_TOKEN=${this.rootToken}`];
    return this.compose('exec', '-T', ...variables, 'openbao', 'bao', ...args);
  }

  /** Changes a file of the project as its user does in an editor. */
  async edit(file: string, change: (text: string) => string): Promise<void> {
    const path = join(this.folder, file);
    await writeFile(path, change(await readFile(path, 'utf8')));
  }

  /**
   * Runs commands with `bash -e` on a terminal in the project's folder, and expects them to succeed. The shell keeps
   * the functions and exported variables of earlier commands.
   * @param replies what to enter once the screen shows a prompt
   * @returns the screen
   */
  async type(commands: string, replies: Readonly<Record<string, string>> = {}): Promise<string> {
    const bash = `bash -ec ${shellWord(`. ~/shell\n${commands}\n{ export -p; declare -f; } >~/shell`)}`;
    const terminal = spawn('script', ['--quiet', '--return', '--command', bash, '/dev/null'], {
      ...this.#shell(),
      timeout: TERMINAL_TIMEOUT_MS,
    });
    const pending = new Map(Object.entries(replies));
    let screen = '';
    terminal.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      screen += chunk;
      for (const [prompt, reply] of pending)
        if (screen.includes(prompt) && pending.delete(prompt)) terminal.stdin.write(`${reply}\r`);
    });
    const [code] = (await once(terminal, 'close')) as [number | null];
    screen = stripVTControlCharacters(screen).replaceAll('\r', '');
    if (code !== 0) throw new Error(`${commands} ended with ${code}:\n${screen}`);
    return screen;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.compose('down', '--volumes', '--remove-orphans', '--timeout=0');
    await this.#scratch[Symbol.asyncDispose]();
  }

  #shell(): { cwd: string; env: Record<string, string>; clearEnv: true } {
    return { cwd: this.folder, env: { HOME: this.home, PATH: process.env.PATH ?? '', TERM: 'xterm' }, clearEnv: true };
  }

  async #writeFiles({ seal, storage = RAFT, services = {} }: ProjectOptions): Promise<void> {
    const openbao = {
      image: IMAGES.openbao,
      entrypoint: ['sh', '-ec', `${MAKE_KEY}; exec bao server -config=/openbao/config`],
      user: 'openbao',
      volumes: ['./config:/openbao/config:ro', './seal:/openbao/seal', 'data:/openbao/file'],
    };
    const labelled = Object.entries({ openbao, ...services }).map(([name, service]): [string, object] => [
      name,
      { ...service, labels: ownerLabel },
    ]);
    // With this label, a later run removes the network if this one is killed.
    const networks = { default: { internal: true, labels: { 'org.testcontainers': 'true' } } };
    await mkdir(join(this.folder, 'config'), { recursive: true });
    await run('mkdir', ['--mode=777', join(this.folder, 'seal')]);
    await writeFile(
      join(this.folder, 'config/config.hcl'),
      [SERVER_CONFIGURATION, storage, seal === 'static' ? STATIC_SEAL : ''].join('\n'),
    );
    await writeFile(
      join(this.folder, 'compose.yaml'),
      stringify({ services: Object.fromEntries(labelled), networks, volumes: { data: {} } }),
    );
    await writeFile(join(this.home, 'shell'), '');
  }

  async #installCompose(): Promise<void> {
    const plugins = join(this.home, '.docker/cli-plugins');
    await mkdir(plugins, { recursive: true });
    await symlink(await ensureCompose(), join(plugins, 'docker-compose'));
    const engine = await run('docker', ['context', 'inspect', '--format={{.Endpoints.docker.Host}}']);
    await run('docker', ['context', 'create', 'tests', `--docker=host=${engine}`], this.#shell());
    await run('docker', ['context', 'use', 'tests'], this.#shell());
  }

  async #initialize({ seal }: ProjectOptions): Promise<void> {
    const kind = seal === 'static' ? 'recovery' : 'key';
    const init = ['operator', 'init', '-format=json', `-${kind}-shares=1`, `-${kind}-threshold=1`];
    const printed = await until('OpenBao is initialized', () => this.bao(...init));
    const made = JSON.parse(printed) as { root_token: string; unseal_keys_hex: string[] };
    this.rootToken = made.root_token;
    this.unsealKey = made.unseal_keys_hex[0] ?? '';
    if (seal === 'shamir') await this.bao('operator', 'unseal', this.unsealKey);
    await until('OpenBao is active', () => this.bao('secrets', 'enable', '-path=secret', 'kv'));
  }
}
