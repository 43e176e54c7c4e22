import { field } from '../../archive/testing/entries.ts';
import type { Storage } from '../../reader/testing/storage.ts';
import { packFrames } from '../identities/snappy.ts';

/** One bucket of each family. */
export const TEST_BUCKETS = {
  Entity: 'packer/buckets/7',
  Group: 'packer/group/buckets/7',
  LocalAliases: 'packer/local-aliases/buckets/7',
};
/** The fields of each identity, by family and ID. */
export type TestIdentities = Partial<Record<keyof typeof TEST_BUCKETS, Record<string, Buffer[]>>>;

const message = (...fields: Buffer[]): Buffer => Buffer.concat(fields);

/** Fields of entities and groups. */
export const IDENTITY = {
  /** An alias of the auth method with the accessor `accessor`. @param number 11 for that of a group */
  alias: (id: string, owner: string, name: string, number = 1): Buffer =>
    field(number, message(field(1, id), field(2, owner), field(4, 'accessor'), field(7, name))),
  entityName: (name: string): Buffer => field(3, name),
  groupName: (name: string): Buffer => field(2, name),
  member: (id: string): Buffer => field(5, id),
  parent: (id: string): Buffer => field(4, id),
  disabled: Buffer.of(11 * 8, 1),
};

/** The folder of a namespace's identity store. */
export function identityFolderIn(storage: Storage, prefix = ''): string {
  const key = storage.paths(`${prefix}logical/`).find((path) => path.includes('oidc_provider')) ?? '';
  return key.replace(/oidc_provider.*/, '');
}

/** A copy of a storage with these identities in a namespace. */
export function withIdentities(original: Storage, identities: TestIdentities, prefix = ''): Storage {
  const storage = original.clone();
  for (const [type, byId] of Object.entries(identities)) {
    const key = TEST_BUCKETS[type as keyof TestIdentities];
    const any = (fields: Buffer[]): Buffer =>
      message(field(1, `type.googleapis.com/identity.${type}`), field(2, message(...fields)));
    const items = Object.entries(byId).map(([id, fields]) => field(2, message(field(1, id), field(2, any(fields)))));
    storage.put(identityFolderIn(storage, prefix) + key, packFrames(message(field(1, key), ...items)));
  }
  return storage;
}
