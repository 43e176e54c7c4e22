import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { GenericContainer, type StartedTestContainer } from 'testcontainers';
import { IMAGES } from '../../emulators/images.ts';
import { ensureImages } from '../../scripts/images.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { run } from '../../scripts/run.ts';
import type { OpenBaoServer } from '../servers/openbao.ts';
import { ownerLabel } from '../servers/orphans.ts';

const REPOSITORY = resolve(import.meta.dirname, '../..');
const BASE = process.arch === 'arm64' ? 'debianArm64' : 'debianAmd64';

/** Gives a server a transit engine with the key `seal`, and tells the stanza of a seal that uses it. */
export async function transitSealAt(keeper: OpenBaoServer): Promise<{ readonly transit: object }> {
  await keeper.write('sys/mounts/transit', { type: 'transit' });
  await keeper.write('transit/keys/seal', {});
  const address = keeper.nodes[0]?.addressForContainers();
  return { transit: { address, token: await keeper.adminToken(), mount_path: 'transit/', key_name: 'seal' } };
}

/** What a command in a container came to. */
export interface Ended {
  readonly exitCode: number;
  readonly output: string;
}

/**
 * What the image of the executor is made of, with the executor of this checkout: a place for rehearsals, which need a later `setpriv`
 * than this machine may have. OpenBao's program is `/openbao/bao`. Its network is open.
 */
export class Sandbox implements AsyncDisposable {
  readonly #container: StartedTestContainer;
  readonly #resources: AsyncDisposableStack;

  private constructor(started: StartedTestContainer, resources: AsyncDisposableStack) {
    this.#container = started;
    this.#resources = resources;
  }

  /** @param folders of this machine that it sees under their own paths */
  static async start(...folders: readonly string[]): Promise<Sandbox> {
    await ensureImages([BASE]);
    await using resources = new AsyncDisposableStack();
    const program = await mkdtemp(join(tmpdir(), 'openbao-'));
    resources.defer(() => rm(program, { recursive: true }));
    const image = await run('docker', ['create', IMAGES.openbao]);
    await run('docker', ['cp', '--follow-link', `${image}:/bin/bao`, program]);
    await run('docker', ['rm', image]);
    const mounts = [REPOSITORY, ...folders].map((path) => ({ source: path, target: path }));
    const started = await new GenericContainer(IMAGES[BASE])
      .withLabels(ownerLabel)
      .withBindMounts([...mounts, { source: program, target: '/openbao' }])
      .withEntrypoint(['sleep', 'infinity'])
      .start();
    resources.defer(async () => {
      await started.stop({ timeout: 0 });
    });
    return new Sandbox(started, resources.move());
  }

  /** Runs the executor. */
  execute(args: readonly string[], env: Readonly<Record<string, string>>): Promise<Ended> {
    return this.run([pinnedNode(), join(REPOSITORY, 'src/main/backup-executor.ts'), ...args], env);
  }

  async run(command: string[], env: Readonly<Record<string, string>> = {}): Promise<Ended> {
    const { exitCode, output } = await this.#container.exec(command, { env: { ...env } });
    return { exitCode, output };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync();
  }
}
