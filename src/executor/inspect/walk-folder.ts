import { forEachConcurrently } from '../../base/concurrently.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import { apiPath, inFolder, type KvPath } from '../../recovery/kv-path.ts';
import { listKeys, type UnsealedSandbox } from './kv-reader.ts';

/** A refused read, a redirect for a name with an empty segment, and a name with the segment `.` or `..`. */
const OF_ONE_ENTRY: ReadonlySet<FailureCode> = new Set([
  'server-failed',
  'server-sealed',
  'no-leader',
  'config',
]);

/**
 * Visits every secret below a folder, several at a time.
 * @param visit also gets the name relative to the folder
 * @returns the relative names of secrets and folders that OpenBao lists but does not return
 */
export async function walkFolder(
  sandbox: UnsealedSandbox,
  folder: KvPath,
  visit: (secret: KvPath, name: string) => Promise<void>,
): Promise<string[]> {
  const unreadable: string[] = [];
  const list = async (below: string): Promise<string[]> =>
    (await listKeys(sandbox, apiPath(inFolder(folder, below), 'metadata'))).map((key) => below + key);
  let level = await list('');
  while (level.length > 0) {
    const next: string[][] = [];
    await forEachConcurrently(level, async (name) => {
      try {
        if (name.endsWith('/')) next.push(await list(name));
        else await visit(inFolder(folder, name), name);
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
