import { randomBytes } from 'node:crypto';
import { Failure } from '../../base/failure.ts';
import { checkPrefix } from '../../snapshot/keys.ts';
import type { ObjectStore } from '../../stores/store.ts';

/** The permissions on a store that a backup uses, in the order in which they are tested. Only `write` is required. */
export const PERMISSIONS = ['write', 'abort', 'read', 'list', 'delete'] as const;
/** One of {@link PERMISSIONS}. */
export type Permission = (typeof PERMISSIONS)[number];

/** A test for each permission. It resolves to what it saw. */
export type PermissionTests = Readonly<Record<Permission, () => Promise<string>>>;

/** Tests that share one small object: the first writes it, and the last deletes it. */
export function permissionTests(store: ObjectStore, prefix: string, signal: AbortSignal): PermissionTests {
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
      for await (const object of store.list(key, signal))
        if (object.key === key) return 'the object is in the list';
      throw new Failure('store-failed', 'the object just written is not in the list');
    },
    delete: async () => {
      await store.delete(key, signal);
      return store.versions?.isSeen === true ? 'a delete marker hides the object' : 'the object is gone';
    },
  };
}
