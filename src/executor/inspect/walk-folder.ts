import { type Metadata, type OpenedBackup, UnreadableEntry } from '../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { inFolder, type KvPath } from '../../recovery/common/paths.ts';

/**
 * Visits every secret below a folder, several at a time.
 * @param visit also gets the name relative to the folder, and the metadata if the listing had it
 * @returns the relative names of secrets and folders that are listed but cannot be read
 */
export async function walkFolder(
  backup: OpenedBackup,
  folder: KvPath,
  visit: (secret: KvPath, name: string, metadata: Metadata | undefined) => Promise<void>,
): Promise<string[]> {
  const unreadable: string[] = [];
  const list = async (below: string) =>
    (await backup.list(inFolder(folder, below))).map(({ name, metadata }) => ({
      name: below + name,
      metadata,
    }));
  let level = await list('');
  while (level.length > 0) {
    const next: (typeof level)[] = [];
    await forEachConcurrently(level, async ({ name, metadata }) => {
      try {
        if (name.endsWith('/')) next.push(await list(name));
        else await visit(inFolder(folder, name), name, metadata);
      } catch (error) {
        if (!(error instanceof UnreadableEntry)) throw error;
        unreadable.push(name);
      }
    });
    level = next.flat();
  }
  return unreadable.toSorted();
}
