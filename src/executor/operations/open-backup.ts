import { Failure } from '../../base/failure.ts';
import { openSandbox, type SandboxInput } from '../../sandbox/sandbox.ts';
import { requireFacts, type BackupFacts } from '../../snapshot/facts.ts';
import type { UnsealedSandbox } from '../inspect/kv-reader.ts';
import type { Candidate } from '../repository/select.ts';
import type { SnapshotReader } from '../repository/snapshot-reader.ts';

/** The part of a sandbox's input that comes from the settings. */
export type SandboxSettings = Pick<
  SandboxInput,
  'program' | 'maker' | 'requireFit' | 'folder' | 'seal' | 'env' | 'containerCommand'
>;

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
  settingsFor: (manifest: BackupFacts) => SandboxSettings,
  signal: AbortSignal,
): WithSandbox {
  return async (manifest, read) => {
    const settings = settingsFor(manifest);
    if (settings.seal === undefined) throw sealed(manifest);
    const sandbox = await openSandbox({
      ...settings,
      chunks: () => reader.read(manifest.key, signal),
      onStage: () => undefined,
      signal,
    });
    try {
      requireFacts(manifest, sandbox.archive);
      if (sandbox.open === undefined) throw sealed(manifest);
      const { token, clusterId } = sandbox.open;
      return await read({ node: sandbox.node, token, clusterId, time: manifest.finished, signal });
    } finally {
      await sandbox.close();
    }
  };
}

function sealed({ key, seal }: BackupFacts): Failure {
  const isShamir = seal.type === 'shamir';
  return new Failure(
    'config',
    isShamir
      ? `${key}: is of a cluster with a Shamir seal, which only people with its unseal keys can open`
      : `${key}: needs the ${seal.type} seal of the cluster, and --seal-file is missing`,
    {
      hint: isShamir
        ? 'Restore it into an empty server, unseal that with these keys, and read the secret there.'
        : 'Name the configuration file of the servers, which has the stanza seal.',
    },
  );
}

/** Puts the key of the backup at the start of a failure's message. */
export function withKey(key: string, failure: Failure): Failure {
  const { code, message, hint } = failure;
  if (message.startsWith(key)) return failure;
  return new Failure(code, `${key}: ${message}`, { cause: failure, ...(hint !== undefined && { hint }) });
}
