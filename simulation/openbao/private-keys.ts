/** The private keys of transit, PKI and SSH engines. Only their storage keys are simulated, no request. */
import { uuid } from '../machine/identifiers.ts';
import type { Call } from './messages.ts';
import { addMount, folderOf, mountAt } from './mounts.ts';
import { below, type Entries } from './storage.ts';

type Context = Pick<Call, 'storage' | 'random'>;

/** For each type of engine: the folders in which a key has an entry, and what the engine stores besides. */
const LAYOUTS = {
  transit: { folders: ['policy/', 'archive/'], others: [] },
  pki: {
    folders: ['config/key/', 'config/issuer/'],
    others: ['config/legacyMigrationBundleLog', 'config/issuers', 'config/keys', 'crls/config', 'role/web'],
  },
  ssh: { folders: ['config/issuer/'], others: ['config/migrationLog', 'config/issuers', 'roles/hosts'] },
} as const;

/** A type of engine that has private keys. */
export type KeyEngineType = keyof typeof LAYOUTS;

const pathOf = (type: KeyEngineType): string => `${type}-keys`;

function prefixOf(entries: Entries, type: KeyEngineType): string | undefined {
  const mount = mountAt(entries, 'mounts', pathOf(type));
  return mount && folderOf('mounts', mount);
}

function keyNames(entries: Entries, type: KeyEngineType): string[] {
  const prefix = prefixOf(entries, type);
  return prefix === undefined ? [] : below(entries, prefix + LAYOUTS[type].folders[0]).map(([name]) => name);
}

/** The names of the private keys in all engines. No name is used twice. */
export function privateKeysIn(entries: Entries): Set<string> {
  return new Set((Object.keys(LAYOUTS) as KeyEngineType[]).flatMap((type) => keyNames(entries, type)));
}

/** Creates a key, and its engine if need be. */
export function addPrivateKey(context: Context, type: KeyEngineType): void {
  const { storage, random } = context;
  const { folders, others } = LAYOUTS[type];
  const prefix =
    prefixOf(storage.entries, type) ?? folderOf('mounts', addMount(context, 'mounts', pathOf(type), { type }));
  const name = uuid(random);
  for (const key of [...others, ...folders.map((folder) => folder + name)]) storage.put(prefix + key, {});
}

/** Deletes one key of an engine, if it has any. Its roles and settings stay. */
export function deletePrivateKey({ storage }: Context, type: KeyEngineType): void {
  const prefix = prefixOf(storage.entries, type);
  const [name] = keyNames(storage.entries, type);
  if (prefix === undefined || name === undefined) return;
  for (const folder of LAYOUTS[type].folders) storage.delete(prefix + folder + name);
}
