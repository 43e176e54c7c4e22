import { engineOf, isKv } from '../../src/api/kv-engine.ts';
import type { SecretLocation } from '../../src/api/recovered.ts';
import type { Metadata, OpenedBackup } from '../../src/archive/opened-backup.ts';
import { forEachConcurrently } from '../../src/base/concurrently.ts';

/** All that a server lists. */
export interface Inventory {
  /** The namespaces that are open, with the root namespace. */
  readonly namespaces: string[];
  /** The folders of all KV engines, with the top folder of each. */
  readonly folders: SecretLocation[];
  readonly secrets: { readonly secret: SecretLocation; readonly metadata: Metadata | undefined }[];
}

/** Lists every folder, and reads the metadata of every secret. It reads no version, so it changes nothing. */
export async function inventoryOf(server: OpenedBackup): Promise<Inventory> {
  const found: Inventory = { namespaces: [''], folders: [], secrets: [] };
  for (const namespace of found.namespaces) {
    for (const name of await server.namespaces(namespace)) {
      if ((await server.namespaceState(namespace, name)) === 'open') found.namespaces.push(namespace + name);
    }
    for (const [mount, entry] of await server.mounts(namespace, 'mounts')) {
      if (isKv(entry)) found.folders.push({ namespace, mount, engine: engineOf(entry), name: '' });
    }
  }
  const secrets: SecretLocation[] = [];
  for (const folder of found.folders) {
    for (const { name } of await server.list(folder))
      (name.endsWith('/') ? found.folders : secrets).push({ ...folder, name: folder.name + name });
  }
  await forEachConcurrently(secrets, async (secret) => {
    found.secrets.push({ secret, metadata: secret.engine === 2 ? await server.metadata(secret) : undefined });
  });
  return found;
}
