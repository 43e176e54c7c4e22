import { NeedsUnsealKeys } from '../../api/unseal-keys.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { openSandbox, type Sandbox, type SandboxInput } from '../../sandbox/sandbox.ts';
import { toleratedWarning } from '../../archive/archive.ts';
import { requireFacts, type BackupFacts } from '../../archive/facts.ts';
import type { OpenedBackup, Scope } from '../../archive/opened-backup.ts';
import { sandboxBackup } from '../inspect/sandbox-backup.ts';
import type { Candidate } from '../repository/select.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';
import { words, flag, warning, type Words } from '../../base/words.ts';
import { about, nameOf } from '../../archive/backup-names.ts';

/** The part of a sandbox's input that comes from the settings. */
export interface SandboxSettings extends Pick<
  SandboxInput,
  'program' | 'maker' | 'requireFit' | 'folder' | 'seal' | 'unsealKeys' | 'env' | 'containerCommand'
> {
  /** How many unseal keys a backup with a Shamir seal needs. */
  readonly threshold?: number | undefined;
  /** A disabled seal of the same type, which is tried if `seal` does not open the backup. */
  readonly disabled?: Pick<SandboxInput, 'seal' | 'env'> | undefined;
}

/** Gives the settings for one backup. It may ask for unseal keys. */
export type SettingsFor = (manifest: BackupFacts, reader: SnapshotReader) => Promise<SandboxSettings>;

/** A backup to open, which need not have a manifest. */
export interface SandboxCandidate extends Pick<Candidate, 'skipped'> {
  readonly manifest: BackupFacts;
}

/** Opens a backup, and closes it when `read` is done. `read` must stay within the scope, and may be called more than once. */
export type WithBackup = <T>(
  manifest: BackupFacts,
  scope: Scope,
  read: (backup: OpenedBackup) => Promise<T>,
) => Promise<T>;

/**
 * Starts a sandbox with the seal of the settings or, failing that, the disabled one.
 * @returns also the settings that opened it
 * @throws {Failure} as {@link openSandbox}, of the first seal
 */
export async function openWithEitherSeal(
  settings: SandboxSettings,
  input: Omit<SandboxInput, keyof SandboxSettings>,
): Promise<{ readonly sandbox: Sandbox; readonly used: SandboxSettings }> {
  const open = async (used: SandboxSettings) => ({ sandbox: await openSandbox({ ...used, ...input }), used });
  try {
    return await open(settings);
  } catch (error) {
    const failure = asFailure(error);
    if (settings.disabled === undefined || failure.code !== 'rehearsal-failed') throw error;
    return open({ ...settings, ...settings.disabled }).catch((other: unknown) => {
      input.signal.throwIfAborted();
      const both = words`${failure.words}. Nor did the disabled seal open it: ${asFailure(other).words}`;
      throw failure.with({ message: both, cause: error });
    });
  }
}

/** What to know about a backup that only a disabled seal opens; undefined for any other. */
export function disabledSealAdvice({ seal }: SandboxSettings): string | undefined {
  if (seal?.replacedBy === undefined) return undefined;
  return `keep the disabled ${seal.type} seal, with which a restore needs --force and a migration`;
}

/** Says if a saved file is not as OpenBao wrote it. */
export function warnOfForm({ archive }: Sandbox, log: (line: Words) => void): void {
  const oddity = toleratedWarning(archive);
  if (oddity !== undefined) log(warning(oddity));
}

/** Opens backups for reading. A backup that stays sealed is a `config` failure. */
export function sandboxOpener(
  reader: SnapshotReader,
  settingsFor: SettingsFor,
  { log, signal }: { readonly log: (line: Words) => void; readonly signal: AbortSignal },
): WithBackup {
  return async (manifest, _scope, read) => {
    const settings = await settingsFor(manifest, reader);
    if ((settings.seal ?? settings.unsealKeys) === undefined) throw sealed(manifest, settings);
    const { sandbox, used } = await openWithEitherSeal(settings, {
      chunks: () => reader.read(manifest.key, signal),
      isQuick: true,
      onStage: () => undefined,
      signal,
    });
    try {
      requireFacts(manifest, sandbox.archive);
      warnOfForm(sandbox, log);
      if (sandbox.open === undefined) throw sealed(manifest, settings);
      const advice = disabledSealAdvice(used);
      if (advice !== undefined)
        log(warning(`backup ${nameOf(manifest.key)} does not open with the servers' seal: ${advice}`));
      const { token, clusterId } = sandbox.open;
      return await read(
        sandboxBackup({ node: sandbox.node, token, signal }, { clusterId, time: manifest.finished }),
      );
    } finally {
      await sandbox.close();
    }
  };
}

function sealed({ key, seal }: BackupFacts, { threshold }: SandboxSettings): Failure {
  if (threshold !== undefined) return new NeedsUnsealKeys(key, threshold);
  return new Failure(
    'config',
    about(key, words`needs the ${seal.type} seal of the cluster, and ${flag('seal-file')} is missing`),
    {
      hint: 'Name the configuration file of the servers, which has the stanza seal. Unseal and recovery keys do not open such a backup.',
    },
  );
}
