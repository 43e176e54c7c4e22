import * as z from 'zod';
import { isLastingEntry } from '../../archive/lasting-entries.ts';
import { type MountStorage, type TableName, UnreadableEntry } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { keysIn } from '../../recovery/common/paths.ts';
import { rawFolderOf, rawRootOf } from '../../sandbox/login.ts';

/** Sends a request to a sandbox. */
export type RawRequest = (method: string, path: string, query?: Record<string, string>) => Promise<unknown>;

/** A mount of a sandbox. */
export interface SandboxMount {
  readonly namespace: string;
  readonly table: TableName;
  readonly path: string;
  readonly type: string;
  readonly uuid: string | undefined;
}

const rawSchema = z.object({ data: z.object({ value: z.base64().nullable() }) });

/** The lasting entries of a mount, read through `sys/raw`: no other endpoint returns a private key. */
export async function sandboxStorage(request: RawRequest, mount: SandboxMount): Promise<MountStorage> {
  const { table, path, type } = mount;
  return rawStorage(request, await rawFolderOf(request, mount), path, (key) => isLastingEntry(table, type, key));
}

/** As `OpenedBackup.serverEntries`. */
export async function sandboxServerEntries(
  request: RawRequest,
  namespace: string,
  folder: string,
): Promise<MountStorage> {
  return rawStorage(request, (await rawRootOf(request, namespace)) + folder, namespace + folder, () => true);
}

/** @param path names the folder `root` in a failure */
async function rawStorage(
  request: RawRequest,
  root: string,
  path: string,
  isWanted: (key: string) => boolean,
): Promise<MountStorage> {
  const below = async (folder: string): Promise<string[]> => {
    const keys: string[] = [];
    for (const name of keysIn(await request('LIST', root + folder))) {
      if (!isWanted(folder + name)) continue;
      for (const key of name.endsWith('/') ? await below(folder + name) : [folder + name]) keys.push(key);
    }
    return keys;
  };
  const keys = await below('');
  const known = new Set(keys);
  const read = async (key: string): Promise<Buffer | undefined> => {
    if (!known.has(key)) return undefined;
    const response = await request('GET', root + key, { encoding: 'base64', compressed: 'false' }).catch(
      (error: unknown) => {
        if (error instanceof Failure && ['server-failed', 'config'].includes(error.code)) return undefined;
        throw error;
      },
    );
    const stored = rawSchema.safeParse(response).data?.data;
    if (stored === undefined) throw new UnreadableEntry(`${path}: one of its stored entries is damaged`);
    return Buffer.from(stored.value ?? '', 'base64');
  };
  return { keys, read };
}
