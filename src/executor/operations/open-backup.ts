import { Failure } from '../../base/failure.ts';
import { openSandbox, type SandboxInput } from '../../sandbox/sandbox.ts';
import { requireDescribed, type BackupManifest } from '../../snapshot/manifest.ts';
import type { UnsealedSandbox } from '../inspect/kv-reader.ts';
import type { Repository } from '../repository/repository.ts';

/** The part of a sandbox's input that comes from the settings. */
export type SandboxSettings = Pick<SandboxInput, 'program' | 'maker' | 'folder' | 'seal' | 'env'>;

/** Opens a backup in a sandbox, and closes it when `read` is done. */
export type WithSandbox = <T>(
  manifest: BackupManifest,
  read: (sandbox: UnsealedSandbox) => Promise<T>,
) => Promise<T>;

/** Opens the backups of a repository for reading. A backup that stays sealed is a `config` failure. */
export function sandboxOpener(
  repository: Repository,
  settingsFor: (manifest: BackupManifest) => SandboxSettings,
  signal: AbortSignal,
): WithSandbox {
  return async (manifest, read) => {
    const settings = settingsFor(manifest);
    if (settings.seal === undefined) throw sealed(manifest);
    const sandbox = await openSandbox({
      ...settings,
      chunks: () => repository.read(manifest.key, signal),
      onStage: () => undefined,
      signal,
    });
    try {
      requireDescribed(manifest, sandbox.archive);
      if (sandbox.open === undefined) throw sealed(manifest);
      return await read({ node: sandbox.node, token: sandbox.open.token, time: manifest.finished, signal });
    } finally {
      await sandbox.close();
    }
  };
}

function sealed({ key, seal }: BackupManifest): Failure {
  const isShamir = seal.type === 'shamir';
  return new Failure(
    'config',
    isShamir
      ? `${key}: is of a cluster with a Shamir seal, which only people with its unseal keys can open`
      : `${key}: needs the ${seal.type} seal of the cluster, and --seal-file is missing`,
    {
      hint: isShamir
        ? 'Restore it into an empty server, unseal that with these keys, and read the secret there.'
        : 'Give the configuration of the servers in JSON, with the stanza seal.',
    },
  );
}
