import { run } from './run.ts';

/**
 * Whether a Docker engine responds.
 * @param dockerHost its address; without it, the one that Docker's client would talk to
 */
export async function isReachable(dockerHost?: string): Promise<boolean> {
  try {
    await run('docker', ['version', '--format', '{{.Server.Version}}'], {
      ...(dockerHost !== undefined && { env: { DOCKER_HOST: dockerHost } }),
      signal: AbortSignal.timeout(20_000),
    });
    return true;
  } catch {
    return false;
  }
}
