/** The tests by which the command `check` tries each permission on a store. */
import { randomBytes } from 'node:crypto';
import { checkPrefix } from '../../archive/keys.ts';
import { listUntilShown, type StoreFolder } from './unlisted.ts';

/** The permissions on a store that a backup uses, in the order in which they are tested. Only `write` is required. */
export const PERMISSIONS = ['write', 'abort', 'read', 'list', 'delete'] as const;
/** One of {@link PERMISSIONS}. */
export type Permission = (typeof PERMISSIONS)[number];

/** A test for each permission. Each test resolves to a phrase that says what it saw. */
export type PermissionTests = Readonly<Record<Permission, () => Promise<string>>>;

/**
 * Returns the tests of all permissions. They share one small object, which the first test writes and the last deletes.
 */
export function permissionTests(folder: StoreFolder, signal: AbortSignal): PermissionTests {
  const { store, prefix } = folder;
  const key = `${checkPrefix(prefix)}${randomBytes(4).toString('hex')}`;
  const body = Buffer.from('written by the command check; may be deleted\n');
  return {
    write: async () => {
      await store.putNew(key, body, signal);
      return store.location;
    },
    abort: async () => {
      const upload = await store.begin(`${key}-upload`, signal);
      await upload.write(body);
      const failure = await upload.abort();
      if (failure !== undefined) throw failure;
      return 'an upload was started and aborted';
    },
    read: async () => {
      let bytes = 0;
      for await (const chunk of (await store.read(key, signal)).chunks) bytes += chunk.length;
      return `${bytes} bytes`;
    },
    list: async () => {
      // This lists the whole folder, as a backup does. The test object sorts after all backups.
      await listUntilShown(folder, key, signal);
      const limit = store.listingLimit === undefined ? '' : `. ${store.listingLimit}`;
      return `the object is in the list${limit}`;
    },
    delete: async () => {
      await store.delete(key, signal);
      return store.versions?.isSeen === true ? 'a delete marker hides the object' : 'the object is gone';
    },
  };
}
