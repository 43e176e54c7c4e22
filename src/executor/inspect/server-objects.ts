/** The objects outside mounts that a partial restore brings back, such as token roles and workflows. */
import type { OpenedBackup } from '../../archive/opened-backup.ts';
import { COMPARED_KINDS, nameSingle, OF_EVERY_NAMESPACE } from '../../archive/single-entries.ts';
import { storedFieldsIn } from '../../merge/stored-fields.ts';

/** Lists their paths, from the root namespace. Where two backups are read in step, those in both may be left out. */
export async function readServerObjects(backup: OpenedBackup, namespace: string): Promise<string[]> {
  const identities = await backup.storage(namespace, 'mounts', 'identity/');
  const paths: string[] = [];
  for (const kind of COMPARED_KINDS) {
    const { folder, isInIdentityStore } = kind;
    const storage = isInIdentityStore ? identities : await backup.serverEntries(namespace, folder);
    const before = isInIdentityStore ? folder : '';
    for (const key of storage.keys.filter((each) => each.startsWith(before))) {
      const plaintext = await storage.read(key);
      // A plugin that the configuration declares comes and goes with that.
      if (plaintext === undefined || storedFieldsIn(plaintext).declarative === true) continue;
      paths.push(nameSingle(kind, key.slice(before.length), () => plaintext).path);
    }
  }
  return paths.filter((path) => !OF_EVERY_NAMESPACE.test(path)).map((path) => namespace + path);
}
