import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../../src/base/time.ts';
import { aptInstall } from '../../apt.ts';
import { isReachable } from '../../engine-reachable.ts';
import { step } from '../../progress.ts';
import { run, succeeds } from '../../run.ts';
import { runcWithout, withheldCapabilities } from './capabilities.ts';

/** Generous, for a busy machine with many containers. */
const WAIT_MS = { start: 120_000, stop: 120_000, poll: 200 };

/**
 * A private Docker engine. All its files are in one folder, so it does not disturb other engines. It outlives the
 * process that starts it.
 */
export class PrivateEngine {
  readonly dockerHost: string;
  readonly #folder: string;
  /** The config path is on the engine's command line, and so identifies its process. */
  readonly #config: string;

  constructor(folder: string) {
    this.dockerHost = `unix://${folder}/docker.sock`;
    this.#folder = folder;
    this.#config = join(folder, 'daemon.json');
  }

  /** Starts the engine and waits until it responds. Safe if it is already running or starting. */
  async start(): Promise<void> {
    const child = (await this.#pid()) === undefined ? await this.#spawn() : undefined;
    const deadline = Date.now() + WAIT_MS.start;
    while (!(await isReachable(this.dockerHost))) {
      const isRunning = (child && runs(child)) || (await this.#pid()) !== undefined;
      if (!isRunning || Date.now() > deadline) throw await this.#failure(isRunning);
      await sleep(WAIT_MS.poll);
    }
  }

  /** Stops the engine and its containers, and unmounts; images stay. Returns whether it was running. */
  async stop(): Promise<boolean> {
    // An engine that was killed has left its containers running, and only an engine can end them.
    if ((await this.#pid()) === undefined && (await this.#mounts()).length > 0) await this.start();
    const pid = await this.#pid();
    if (pid === undefined) return false;
    process.kill(pid, 'SIGTERM');
    const deadline = Date.now() + WAIT_MS.stop;
    while ((await this.#pid()) !== undefined) {
      if (Date.now() > deadline) throw new Error(`The Docker engine with process id ${pid} does not end`);
      await sleep(WAIT_MS.poll);
    }
    // The last mounted goes first: it may be inside of another one.
    for (const mount of (await this.#mounts()).reverse()) await run('umount', [mount]);
    await removeBridge();
    return true;
  }

  async #spawn(): Promise<ChildProcess> {
    await mkdir(this.#folder, { recursive: true });
    await this.#removeStalePidFiles();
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

  /** Process ids are reused after a reboot, and the engine trusts its pid files. */
  async #removeStalePidFiles(): Promise<void> {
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
      // Let the kernel forward published ports: a proxy process per port costs as much CPU as a backup.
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

  async #failure(isRunning: boolean): Promise<Error> {
    const path = join(this.#folder, 'dockerd.log');
    const log = await readFile(path, 'utf8').catch(() => '');
    const what = isRunning ? `does not respond within ${WAIT_MS.start / 1000} s` : 'does not start';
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
  // Best effort: an idle interface is harmless.
  await run('ip', ['link', 'delete', 'docker0']).catch(() => undefined);
}

function runs({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}

/** The process id in a pid file, if that process runs and has `mark` on its command line. */
async function processOf(pidFile: string, mark: string): Promise<number | undefined> {
  try {
    const pid = Number(await readFile(pidFile, 'utf8'));
    const commandLine = await readFile(`/proc/${pid}/cmdline`, 'utf8');
    return commandLine.includes(mark) ? pid : undefined;
  } catch {
    return undefined;
  }
}
