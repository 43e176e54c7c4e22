import { NeedsUnsealKeys } from '../../api/unseal-keys.ts';
import { Failure } from '../../base/failure.ts';
import { openSandbox, type SandboxInput } from '../../sandbox/sandbox.ts';
import { requireFacts, type BackupFacts } from '../../snapshot/facts.ts';
import type { UnsealedSandbox } from '../inspect/kv-reader.ts';
import type { Candidate } from '../repository/select.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';

/** The part of a sandbox's input that comes from the settings. */
export interface SandboxSettings extends Pick<
  SandboxInput,
  'program' | 'maker' | 'requireFit' | 'folder' | 'seal' | 'unsealKeys' | 'env' | 'containerCommand'
> {
  /** How many unseal keys a backup with a Shamir seal needs. */
  readonly threshold?: number | undefined;
}

/** Gives the settings for one backup. It may ask for unseal keys. */
export type SettingsFor = (manifest: BackupFacts, reader: SnapshotReader) => Promise<SandboxSettings>;

/** A backup to open, which need not have a manifest. */
export interface SandboxCandidate extends Pick<Candidate, 'skipped'> {
  readonly manifest: BackupFacts;
}

/** Opens a backup in a sandbox, and closes it when `read` is done. */
export type WithSandbox = <T>(
  manifest: BackupFacts,
  read: (sandbox: UnsealedSandbox) => Promise<T>,
) => Promise<T>;

/** Opens backups for reading. A backup that stays sealed is a `config` failure. */
export function sandboxOpener(
  reader: SnapshotReader,
  settingsFor: SettingsFor,
  signal: AbortSignal,
): WithSandbox {
  return async (manifest, read) => {
    const settings = await settingsFor(manifest, reader);
    if ((settings.seal ?? settings.unsealKeys) === undefined) throw sealed(manifest, settings);
    const sandbox = await openSandbox({
      ...settings,
      chunks: () => reader.read(manifest.key, signal),
      onStage: () => undefined,
      signal,
    });
    try {
      requireFacts(manifest, sandbox.archive);
      if (sandbox.open === undefined) throw sealed(manifest, settings);
      const { token, clusterId } = sandbox.open;
      return await read({ node: sandbox.node, token, clusterId, time: manifest.finished, signal });
    } finally {
      await sandbox.close();
    }
  };
}

function sealed({ key, seal }: BackupFacts, { threshold }: SandboxSettings): Failure {
  if (threshold !== undefined) return new NeedsUnsealKeys(key, threshold);
  return new Failure(
    'config',
    `${key}: needs the ${seal.type} seal of the cluster, and --seal-file is missing`,
    {
      hint: 'Name the configuration file of the servers, which has the stanza seal. Unseal and recovery keys do not open such a backup.',
    },
  );
}

/** Puts the key of the backup at the start of a failure's message. */
export function withKey(key: string, failure: Failure): Failure {
  const { code, message, hint } = failure;
  if (message.startsWith(key)) return failure;
  return new Failure(code, `${key}: ${message}`, { cause: failure, ...(hint !== undefined && { hint }) });
}
