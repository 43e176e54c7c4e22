/** Finds a Docker engine, or starts one of our own: `node scripts/engine.ts start`, and `stop` for that one. */
import { join } from 'node:path';
import { messageOf } from '../src/base/failure.ts';
import { cacheFolder } from './cache.ts';
import { isReachable } from './engine-reachable.ts';
import { installDocker, PrivateEngine } from './fallback/engine/private-engine.ts';
import { step } from './progress.ts';
import { run } from './run.ts';
import { script } from './script.ts';

/** A running engine. */
export interface Engine {
  readonly dockerHost: string;
  /** Whether it was started just now. */
  readonly started: boolean;
}

/**
 * Finds the engine that Docker's client talks to. Without one, our private one is found or started: see
 * fallback/README.md.
 *
 * From then on this process and its children use that engine, testcontainers included. Its reaper stays off, since its
 * image cannot be had everywhere: `make clean` removes what a crash has left.
 * @throws when there is no engine and none can be started, with what to do
 */
export async function ensureEngine(): Promise<Engine> {
  const found = await findEngine();
  if (found) return found;
  if (process.platform !== 'linux' || process.getuid?.() !== 0) throw new Error(await whyNoEngine());
  await installDocker();
  return (await findEngine()) ?? startPrivateEngine();
}

/** Like {@link ensureEngine}, but starts nothing. */
export async function findEngine(): Promise<Engine | undefined> {
  if (await isReachable()) {
    return use(await run('docker', ['context', 'inspect', '--format', '{{.Endpoints.docker.Host}}']), false);
  }
  const { dockerHost } = privateEngine();
  return (await isReachable(dockerHost)) ? use(dockerHost, false) : undefined;
}

/** The engine in our cache, whether it runs or not. */
export function privateEngine(): PrivateEngine {
  return new PrivateEngine(join(cacheFolder(), 'engine'));
}

/** Why Docker cannot be used, with the fix. Only root gets a private engine. */
async function whyNoEngine(): Promise<string> {
  const output = await run('docker', ['version'], { signal: AbortSignal.timeout(20_000) }).catch(messageOf);
  if (output.includes('is not installed')) return 'Docker is not installed: https://docs.docker.com/engine/install';
  if (/permission denied/i.test(output)) {
    return 'You have no permission to use Docker. Run `sudo usermod --append --groups docker $USER`, and log in again.';
  }
  const start = process.platform === 'linux' ? 'it with `sudo systemctl start docker`' : 'Docker Desktop';
  return `No Docker engine responds. Start ${start}, or check DOCKER_HOST and \`docker context ls\`.`;
}

async function startPrivateEngine(): Promise<Engine> {
  const engine = privateEngine();
  await step('Start a private Docker engine', () => engine.start());
  return use(engine.dockerHost, true);
}

function use(dockerHost: string, started: boolean): Engine {
  process.env.DOCKER_HOST = dockerHost;
  process.env.TESTCONTAINERS_RYUK_DISABLED = 'true';
  return { dockerHost, started };
}

async function main(): Promise<void> {
  if (process.argv[2] === 'stop') {
    const stopped = await privateEngine().stop();
    process.stderr.write(stopped ? 'The private Docker engine has ended.\n' : 'No private Docker engine runs.\n');
    return;
  }
  const { dockerHost } = await ensureEngine();
  process.stderr.write('A Docker engine is running. To use it manually:\n');
  process.stdout.write(`export DOCKER_HOST=${dockerHost}\n`);
}

if (import.meta.main) await script(main);
