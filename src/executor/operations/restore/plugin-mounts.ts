/** Finds the mounts of a backup that were built into its server, and that a later version has only as plugins. */
import { isExternalMount } from '../../../api/external-mount.ts';
import { needsPlugin } from '../../../api/mount-types.ts';
import { mountsBelow } from '../../inspect/all-mounts.ts';
import type { BackupOpener, BackupToOpen } from '../open-backup.ts';

/**
 * Reads all of a backup, since each namespace has its own tables.
 * @returns the mounts that a version of OpenBao does not run, each as `path (type)`
 */
export function findMountsWithoutPlugin(
  opener: BackupOpener,
  backup: BackupToOpen,
  version: string,
): Promise<string[]> {
  return opener.open(backup, { kind: 'secret', path: 'sys/mounts' }, async (opened) =>
    (await mountsBelow(opened)).flatMap(({ namespace, mount, table, entry: { type, plugin_version: pinned } }) => {
      const isBuiltIn = !isExternalMount({ type, plugin_version: typeof pinned === 'string' ? pinned : '' }, []);
      const isLost = isBuiltIn && needsPlugin(version, table === 'auth' ? 'auth' : 'secret', type);
      return isLost ? `${namespace}${mount} (${type})` : [];
    }),
  );
}
