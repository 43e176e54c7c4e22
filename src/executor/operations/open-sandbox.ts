import { toleratedWarning, type VerifiedArchive } from '../../archive/archive.ts';
import { warning, type Words } from '../../base/words.ts';
import type { Sandbox, SandboxInput } from '../../sandbox/sandbox.ts';
import { type SandboxSettings, withEitherSeal } from './open-settings.ts';

/**
 * Starts a sandbox with the seal of the settings or, failing that, the disabled one.
 * @returns also the settings that opened it
 * @throws {Failure} as `openSandbox`, of the first seal
 */
export async function openWithEitherSeal(
  settings: SandboxSettings,
  input: Omit<SandboxInput, keyof SandboxSettings>,
): Promise<{ readonly sandbox: Sandbox; readonly used: SandboxSettings }> {
  // The import is late, because most runs of recover and compare start no sandbox.
  const { openSandbox } = await import('../../sandbox/sandbox.ts');
  return withEitherSeal(settings, input.signal, async (used) => ({
    sandbox: await openSandbox({ ...used, ...input }),
    used,
  }));
}

/** Says if a saved file is not as OpenBao wrote it. */
export function warnOfForm(archive: VerifiedArchive, log: (line: Words) => void): void {
  const oddity = toleratedWarning(archive);
  if (oddity !== undefined) log(warning(oddity));
}
