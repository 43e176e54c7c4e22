import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { GenericContainer, type StartedTestContainer } from 'testcontainers';
import { type ImageKey, IMAGES, NATIVE_BASE } from '../../emulators/images.ts';
import { ensureImages } from '../../scripts/images.ts';
import { ownerLabel } from '../../scripts/orphans.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { unlistedExit } from '../../src/base/testing/exit-codes.ts';
import { EXECUTOR } from '../bundles.ts';
import { HOST_FROM_CONTAINERS } from '../servers/discovery.ts';
import type { OpenBaoServer, ServerProgram } from '../servers/openbao.ts';
import { copyProgram } from '../servers/program.ts';

const REPOSITORY = resolve(import.meta.dirname, '../..');

/** Gives a server a transit engine with the key `seal`, and returns the stanza of a seal that uses it. */
export async function transitSealAt(keeper: OpenBaoServer): Promise<{ readonly transit: object }> {
  await keeper.write('sys/mounts/transit', { type: 'transit' });
  await keeper.write('transit/keys/seal', {});
  const address = keeper.nodes[0]?.addressForContainers();
  return { transit: { address, token: await keeper.adminToken(), mount_path: 'transit/', key_name: 'seal' } };
}

/** Where and as whom a command runs; by default in `/`, as root. */
export interface RunOptions {
  readonly cwd?: string;
  readonly user?: string;
}

/** The result of a command in a container. */
export interface CommandResult {
  readonly exitCode: number;
  readonly output: string;
}

/**
 * The base of the executor's image, with the executor of this checkout. The server's program is in `/openbao`. Its
 * network is open.
 */
export class ExecutorContainer implements AsyncDisposable {
  readonly #container: StartedTestContainer;
  readonly #resources: AsyncDisposableStack;

  private constructor(started: StartedTestContainer, resources: AsyncDisposableStack) {
    this.#container = started;
    this.#resources = resources;
  }

  /**
   * Starts a container with `/openbao/bao`.
   * @param folders of this machine that it sees under their own paths
   */
  static start(...folders: readonly string[]): Promise<ExecutorContainer> {
    return ExecutorContainer.startWith('bao', ...folders);
  }

  /** As {@link start}, with the program of either server. */
  static startWith(program: ServerProgram, ...folders: readonly string[]): Promise<ExecutorContainer> {
    return ExecutorContainer.startOn(NATIVE_BASE, [program], folders);
  }

  /** As {@link start}, on another image. */
  static async startOn(
    image: ImageKey,
    programs: readonly ServerProgram[],
    folders: readonly string[],
  ): Promise<ExecutorContainer> {
    await ensureImages([image]);
    await using resources = new AsyncDisposableStack();
    const bin = await mkdtemp(join(tmpdir(), 'openbao-'));
    resources.defer(() => rm(bin, { recursive: true }));
    await Promise.all([chmod(bin, 0o755), ...programs.map((program) => copyProgram(program, bin))]);
    const mounts = [REPOSITORY, ...folders].map((path) => ({ source: path, target: path }));
    const started = await new GenericContainer(IMAGES[image])
      .withLabels(ownerLabel)
      .withExtraHosts([HOST_FROM_CONTAINERS])
      .withBindMounts([...mounts, { source: bin, target: '/openbao' }])
      // As on a server, where the program of a packaged Vault asks for it.
      .withAddedCapabilities('IPC_LOCK')
      .withEntrypoint(['sleep', 'infinity'])
      .start();
    resources.defer(async () => {
      await started.stop({ timeout: 0 });
    });
    return new ExecutorContainer(started, resources.move());
  }

  /** Runs the executor. */
  async execute(
    args: readonly string[],
    env: Readonly<Record<string, string>>,
    options: RunOptions = {},
  ): Promise<CommandResult> {
    const result = await this.run([pinnedNode(), EXECUTOR, ...args], env, options);
    const unlisted = unlistedExit('backup-executor', args, result.exitCode);
    if (unlisted) throw new Error(`${unlisted}:\n${result.output}`);
    return result;
  }

  async run(
    command: string[],
    env: Readonly<Record<string, string>> = {},
    { cwd = '/', user = '0' }: RunOptions = {},
  ): Promise<CommandResult> {
    const { exitCode, output } = await this.#container.exec(command, {
      env: { ...env },
      workingDir: cwd,
      user,
    });
    return { exitCode, output };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }
}
