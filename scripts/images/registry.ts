import { ProgramFailure, run } from '../run.ts';
import { DOCKER_HUB, isLocalRegistry, registryOf } from './plan.ts';

/** Milliseconds that a registry may take to respond: a slower one would be no help. */
const TIMEOUT_MS = 5_000;

/** How the engine reaches registries, as `docker info` reports it. */
interface Routes {
  readonly HttpsProxy?: string;
  readonly RegistryConfig?: { readonly Mirrors?: readonly string[] | null } | null;
}

/** Whether the engine can be expected to reach a registry: directly, through a mirror, or through its proxy. */
export async function isReachable(registry: string): Promise<boolean> {
  if (isLocalRegistry(registry)) return responds(`http://${registry}`);
  const { HttpsProxy, RegistryConfig } = await engineRoutes();
  // Only the engine can try its proxy, and a failed pull reports the cause.
  if (HttpsProxy) return true;
  const mirrors = registry === DOCKER_HUB ? (RegistryConfig?.Mirrors ?? []) : [];
  for (const url of [...mirrors, `https://${registry}`]) if (await responds(url)) return true;
  return false;
}

async function engineRoutes(): Promise<Routes> {
  const info = run('docker', ['info', '--format={{json .}}'], { signal: AbortSignal.timeout(20_000) });
  // A missing engine is reported where it is needed.
  return info.then((text) => JSON.parse(text) as Routes).catch(() => ({}));
}

async function responds(url: string): Promise<boolean> {
  try {
    const { status } = await fetch(new URL('/v2/', url), { signal: AbortSignal.timeout(TIMEOUT_MS) });
    // 401 asks for a login, which the engine does by itself for public images. 429 is reported by the pull.
    return [200, 401, 429].includes(status);
  } catch {
    return false;
  }
}

/** What the engine prints when a registry refuses an image, with cause and fix. */
const REFUSALS: readonly (readonly [RegExp, string])[] = [
  [/toomanyrequests|too many requests|rate limit/i, 'limits the rate of pulls (429). Wait, or run `docker login`'],
  [
    /unauthorized|denied|authentication required|no basic auth|authorization failed/i,
    'asks for a login (401), or does not have the image. ' +
      'Run `docker login`, or `docker logout` if your login has expired',
  ],
  [/manifest unknown|not found/i, 'does not have the image. Check its name'],
  [/no space left/i, "sent more than fits on the engine's disk. Make room"],
];

/**
 * Pulls an image. A refused one is never replaced by a build: that would hide what users get.
 * @param architecture of an image that may not be for this machine's; Docker finds none in its index otherwise
 * @throws with cause and fix
 */
export async function pullImage(name: string, at: (text: string) => void, architecture?: string): Promise<void> {
  try {
    await run('docker', ['pull', ...(architecture === undefined ? [] : [`--platform=linux/${architecture}`]), name], {
      onLine: at,
    });
  } catch (cause) {
    if (!(cause instanceof ProgramFailure)) throw cause;
    const [, reason = 'did not send it. Check the connection of the Docker engine'] =
      REFUSALS.find(([pattern]) => pattern.test(cause.output)) ?? [];
    throw new Error(
      `${name} could not be pulled: ${registryOf(name)} ${reason}. ` +
        'Then run this command again; it keeps what it has. An image that you load yourself is used as it is.',
      { cause },
    );
  }
}

/** @throws unless `REGISTRY` begins with a host. Docker would take anything else for an account of Docker Hub */
export function requireRegistry(registry: string): void {
  if (/^(localhost(:\d+)?|[\w.-]+(\.[\w-]+|:\d+))(\/[a-z\d._-]+)*$/.test(registry)) return;
  throw new Error(
    `REGISTRY is ${registry || 'empty'}, and has to be a host with a path in lower case, ` +
      'such as ghcr.io/example or docker.io/example.',
  );
}

/** What the engine prints when a push fails, with cause and fix. */
const PUSH_REFUSALS: typeof REFUSALS = [
  [/name.unknown|does not exist in/i, 'has no such repository. Create it'],
  [
    /unauthorized|denied|forbidden|authentication required|no basic auth|authorization failed/i,
    'refused it. Run `docker login`, and check your permissions and quota there',
  ],
  [/x509|HTTP response to HTTPS/i, "has no certificate that Docker trusts. Add its CA to Docker's certs.d"],
  [/connection refused|no such host|timeout/i, 'does not respond. Check REGISTRY'],
];

/**
 * Pushes an image.
 * @throws with cause and fix
 */
export async function pushImage(name: string, at: (text: string) => void): Promise<void> {
  try {
    await run('docker', ['push', name], { onLine: at });
  } catch (cause) {
    if (!(cause instanceof ProgramFailure)) throw cause;
    const [, reason = 'did not take it'] = PUSH_REFUSALS.find(([pattern]) => pattern.test(cause.output)) ?? [];
    throw new Error(`${name} could not be pushed: ${registryOf(name)} ${reason}.`, { cause });
  }
}
