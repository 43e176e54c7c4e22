import { forEachConcurrently } from '../../base/concurrently.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import { inFolder, type KvPath } from '../../recovery/kv-path.ts';
import { listWithMetadata, type Metadata, type UnsealedSandbox } from './kv-reader.ts';

/** A refused read, a redirect for a name with an empty segment, and a name with the segment `.` or `..`. */
const OF_ONE_ENTRY: ReadonlySet<FailureCode> = new Set([
  'server-failed',
  'server-sealed',
  'no-leader',
  'config',
]);

/**
 * Visits every secret below a folder, several at a time.
 * @param visit also gets the name relative to the folder, and the metadata if the listing had it
 * @returns the relative names of secrets and folders that OpenBao lists but does not return
 */
export async function walkFolder(
  sandbox: UnsealedSandbox,
  folder: KvPath,
  visit: (secret: KvPath, name: string, metadata: Metadata | undefined) => Promise<void>,
): Promise<string[]> {
  const unreadable: string[] = [];
  const list = async (below: string) =>
    (await listWithMetadata(sandbox, inFolder(folder, below))).map(([key, metadata]) => ({
      name: below + key,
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
        if (!(error instanceof Failure && OF_ONE_ENTRY.has(error.code))) throw error;
        // The message is dropped: it can contain the secret's value.
        unreadable.push(name);
      }
    });
    level = next.flat();
  }
  return unreadable.toSorted();
}
