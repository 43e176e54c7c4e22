import { spawn, type ChildProcess } from 'node:child_process';
import { mkdir, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../../src/base/time.ts';
import { aptInstall } from '../../apt.ts';
import { isReachable } from '../../engine-reachable.ts';
import { step } from '../../progress.ts';
import { run, succeeds } from '../../run.ts';
import { runcWithout, withheldCapabilities } from './capabilities.ts';

/** Milliseconds. A busy machine with many containers needs them. */
const PATIENCE = { toAnswer: 120_000, toEnd: 120_000, betweenLooks: 200 };

/**
 * A Docker engine of our own: all that it has is in one folder, so that it meets no other engine and leaves nothing.
 * It outlives the process that starts it, and is found again by its files.
 */
export class PrivateEngine {
  readonly dockerHost: string;
  readonly #folder: string;
  /** Stands on the command line of the engine, and so tells it from every other process. */
  readonly #config: string;

  constructor(folder: string) {
    this.dockerHost = `unix://${folder}/docker.sock`;
    this.#folder = folder;
    this.#config = join(folder, 'daemon.json');
  }

  /** Starts it and waits until it answers. Harmless when it runs already, or when another process starts it just now. */
  async start(): Promise<void> {
    const child = (await this.#pid()) === undefined ? await this.#spawn() : undefined;
    const giveUp = Date.now() + PATIENCE.toAnswer;
    while (!(await isReachable(this.dockerHost))) {
      const lives = (child && runs(child)) || (await this.#pid()) !== undefined;
      if (!lives || Date.now() > giveUp) throw await this.#failure(lives);
      await sleep(PATIENCE.betweenLooks);
    }
  }

  /** Ends it with its containers and mounts; its images stay. True when there was something to end. */
  async stop(): Promise<boolean> {
    // An engine that was killed has left its containers running, and only an engine can end them.
    if ((await this.#pid()) === undefined && (await this.#mounts()).length > 0) await this.start();
    const pid = await this.#pid();
    if (pid === undefined) return false;
    process.kill(pid, 'SIGTERM');
    const giveUp = Date.now() + PATIENCE.toEnd;
    while ((await this.#pid()) !== undefined) {
      if (Date.now() > giveUp) throw new Error(`The Docker engine with process id ${pid} does not end`);
      await sleep(PATIENCE.betweenLooks);
    }
    // The last mounted goes first: it may be inside of another one.
    for (const mount of (await this.#mounts()).reverse()) await run('umount', [mount]);
    await removeBridge();
    return true;
  }

  async #spawn(): Promise<ChildProcess> {
    await mkdir(this.#folder, { recursive: true });
    await this.#forgetTheDead();
    await this.#configure();
    await using log = await open(join(this.#folder, 'dockerd.log'), 'w');
    const child = spawn('dockerd', ['--config-file', this.#config], {
      detached: true,
      stdio: ['ignore', log.fd, log.fd],
      // It calls containerd, runc and iptables, and the PATH of root does not lead to them everywhere.
      env: { ...process.env, PATH: `${process.env.PATH ?? ''}:/usr/local/sbin:/usr/sbin:/sbin` },
    });
    child.on('error', () => undefined);
    child.unref();
    return child;
  }

  /** Numbers of processes are given again after a restart of the machine, and the engine trusts those that it wrote. */
  async #forgetTheDead(): Promise<void> {
    await rm(join(this.#folder, 'dockerd.pid'), { force: true });
    const containerd = join(this.#folder, 'exec/containerd');
    const pidFile = join(containerd, 'containerd.pid');
    if ((await processOf(pidFile, containerd)) === undefined) await rm(pidFile, { force: true });
  }

  async #configure(): Promise<void> {
    const withheld = withheldCapabilities(
      await readFile('/proc/self/status', 'utf8'),
      await readFile('/proc/sys/kernel/cap_last_cap', 'utf8'),
    );
    const runc = join(this.#folder, 'runc');
    await writeFile(runc, runcWithout(withheld), { mode: 0o755 });
    const config = {
      'data-root': join(this.#folder, 'data'),
      'exec-root': join(this.#folder, 'exec'),
      pidfile: join(this.#folder, 'dockerd.pid'),
      hosts: [this.dockerHost],
      // The kernel hands on what is sent to a published port; a process for each of them costs as much CPU as a backup.
      'userland-proxy': false,
      ...(withheld.length > 0 && {
        runtimes: { bounded: { path: runc } },
        'default-runtime': 'bounded',
      }),
    };
    await writeFile(this.#config, JSON.stringify(config, undefined, 2));
  }

  #pid(): Promise<number | undefined> {
    return processOf(join(this.#folder, 'dockerd.pid'), this.#config);
  }

  /** Where something of the engine is mounted, in the order of mounting. */
  async #mounts(): Promise<string[]> {
    const table = await readFile('/proc/self/mountinfo', 'utf8');
    const points = table.split('\n').map((line) => line.split(' ')[4] ?? '');
    return points.filter((point) => point.startsWith(`${this.#folder}/`));
  }

  async #failure(lives: boolean): Promise<Error> {
    const path = join(this.#folder, 'dockerd.log');
    const log = await readFile(path, 'utf8').catch(() => '');
    const what = lives ? `does not answer within ${PATIENCE.toAnswer / 1000} s` : 'does not start';
    return new Error(`The private Docker engine ${what}. The end of ${path}:\n${log.slice(-3_000)}`);
  }
}

/**
 * Installs Docker as root of Debian or Ubuntu, unless it is there. Where services are started with their packages, an
 * engine runs afterwards.
 */
export async function installDocker(): Promise<void> {
  if (await isInstalled()) return;
  await step('Install Docker (docker.io)', async (at) => {
    await aptInstall(['docker.io'], at);
    // Newer releases have the client in a package of its own.
    if (!(await isInstalled())) await aptInstall(['docker-cli'], at);
  });
}

function isInstalled(): Promise<boolean> {
  return succeeds('sh', '-c', 'PATH=$PATH:/usr/sbin:/sbin; command -v docker && command -v dockerd');
}

/** Removes the network interface that Docker leaves behind, unless another engine has it by now. */
async function removeBridge(): Promise<void> {
  const ports = await readdir('/sys/class/net/docker0/brif').catch(() => undefined);
  if (ports?.length !== 0 || (await isReachable())) return;
  // Where there is no program for it, an idle interface stays: it is no reason to fail.
  await run('ip', ['link', 'delete', 'docker0']).catch(() => undefined);
}

function runs({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}

/** The process whose number a file holds, if it runs and has `mark` on its command line. */
async function processOf(pidFile: string, mark: string): Promise<number | undefined> {
  try {
    const pid = Number(await readFile(pidFile, 'utf8'));
    const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8');
    return commandLine.includes(mark) ? pid : undefined;
  } catch {
    return undefined;
  }
}
