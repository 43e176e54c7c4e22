/** What opening a backup takes from the settings. */
import type { KeyPrompting } from '../../api/unseal-keys.ts';
import type { BackupFacts } from '../../archive/facts.ts';
import { asFailure } from '../../base/failure.ts';
import { words } from '../../base/words.ts';
import type { SandboxInput } from '../../sandbox/sandbox.ts';
import { isUnloadable } from '../../sandbox/unloadable.ts';
import type { CoreEntries } from '../inspect/snapshot-facts.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';

/** The seal or the unseal keys of one backup. */
export interface SealSettings extends Pick<SandboxInput, 'seal' | 'unsealKeys' | 'env'> {
  /** How many unseal keys a backup with a Shamir seal needs. */
  readonly threshold?: number | undefined;
  /** The entries with the backup's keys. Present if the beginning of the backup was read for `threshold`. */
  readonly stored?: CoreEntries | undefined;
  /** A disabled seal of the same type, which is tried if `seal` does not open the backup. */
  readonly disabled?: Pick<SandboxInput, 'seal' | 'env'> | undefined;
}

/** What a temporary server needs of this machine. */
export type MachineSettings = Pick<
  SandboxInput,
  'program' | 'sealProgram' | 'maker' | 'requireFit' | 'folder' | 'bytes' | 'progress' | 'containerCommand'
>;

/** The part of a sandbox's input that comes from the settings. */
export type SandboxSettings = SealSettings & MachineSettings;

/** Gives the settings for one backup. It asks for unseal keys at most once, and only if it may. */
export type SettingsFor<T> = (manifest: BackupFacts, reader: SnapshotReader, options?: KeyPrompting) => Promise<T>;

/**
 * Calls `open` with the seal of the settings or, if that does not open the backup, with the disabled one.
 * @throws {Failure} that of the first seal
 */
export async function withEitherSeal<S extends SealSettings, T>(
  settings: S,
  signal: AbortSignal,
  open: (used: S) => Promise<T>,
): Promise<T> {
  try {
    return await open(settings);
  } catch (error) {
    const failure = asFailure(error);
    // Data that does not load was unsealed, so that seal is the right one.
    if (settings.disabled === undefined || failure.code !== 'rehearsal-failed' || isUnloadable(error)) throw error;
    return open({ ...settings, ...settings.disabled }).catch((other: unknown) => {
      signal.throwIfAborted();
      if (isUnloadable(other)) throw other;
      const both = words`${failure.words}. Nor did the disabled seal open it: ${asFailure(other).words}`;
      // The seals are known to be wrong only if both were asked.
      const reason = asFailure(other).reason === failure.reason ? failure.reason : undefined;
      throw failure.with({ message: both, reason, cause: error });
    });
  }
}

/** What to know about a backup that only a disabled seal opens; undefined for any other. */
export function disabledSealAdvice({ seal }: SealSettings): string | undefined {
  if (seal?.replacedBy === undefined) return undefined;
  return `keep the disabled ${seal.type} seal, with which a restore needs --force and a migration`;
}
