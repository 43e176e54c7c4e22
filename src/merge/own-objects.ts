/** Lists what a namespace has of the server's own, in the terms of the API. */
import type { PartialKind } from '../api/partial-restore.ts';
import { nameSingle, SINGLE_KINDS, type SingleKind } from '../archive/single-entries.ts';
import { decodeKeyPart } from '../reader/namespace-storage.ts';
import { identityFolderOf, keysBelow, type PlacedNamespace, type SnapshotInventory } from './inventory.ts';
import { IDENTITY_SETTING_PATHS, isPartOfOther, SERVER_SETTING_PATHS } from './own-entries.ts';

/** An object of one entry. */
export interface OwnObject {
  readonly kind: PartialKind | 'setting' | 'unknown';
  readonly key: string;
  /** Its path in the API. That of an unknown entry ends with its key. */
  readonly path: string;
}

/** An object of one of {@link SINGLE_KINDS}. */
export interface Single extends OwnObject {
  readonly kind: PartialKind;
  readonly name: string;
}

const folderOf = (namespace: PlacedNamespace, { isInIdentityStore, folder }: SingleKind): string =>
  (isInIdentityStore ? identityFolderOf(namespace) : namespace.storage.prefix) + folder;

/** The objects of one kind. */
export function singlesOf(side: SnapshotInventory, namespace: PlacedNamespace, where: SingleKind): Single[] {
  const folder = folderOf(namespace, where);
  return keysBelow(namespace, folder).map((key) => {
    const { name, path } = nameSingle(where, decodeKeyPart(key.slice(folder.length)), () => side.plaintext(key));
    return { kind: where.kind, key, name, path: namespace.path + path };
  });
}

/** Every object of a namespace besides its mounts and identities. */
export function ownObjectsOf(side: SnapshotInventory, namespace: PlacedNamespace): OwnObject[] {
  const singles = SINGLE_KINDS.flatMap((kind) => singlesOf(side, namespace, kind));
  const known = new Set(singles.map(({ key }) => key));
  const { prefix } = namespace.storage;
  const identities = identityFolderOf(namespace);
  const others = keysBelow(namespace, prefix).flatMap((key): OwnObject[] => {
    const isOfIdentities = key.startsWith(identities);
    const relative = key.slice((isOfIdentities ? identities : prefix).length);
    // A secret of KV may be named like an entry of an identity store.
    if (known.has(key) || isPartOfOther(relative) || relative.startsWith('logical/')) return [];
    const paths = isOfIdentities ? IDENTITY_SETTING_PATHS : SERVER_SETTING_PATHS;
    const setting = Object.hasOwn(paths, relative) ? paths[relative] : undefined;
    if (setting !== undefined) return [{ kind: 'setting', key, path: namespace.path + setting }];
    return [
      { kind: 'unknown', key, path: namespace.path + (isOfIdentities ? 'identity/' : '') + decodeKeyPart(relative) },
    ];
  });
  return [...singles, ...others];
}

/** The plaintext of an object. An entry that we do not know need not be encrypted, and is then taken as it is. */
export function readOwnObject({ survey, keyring }: SnapshotInventory, { key }: OwnObject): Buffer {
  const stored = survey.held.get(key) ?? Buffer.alloc(0);
  return keyring.decrypt(key, stored) ?? stored;
}

const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;

/** The UUIDs in a plaintext. */
export function uuidsIn(plaintext: Buffer | string): string[] {
  return (typeof plaintext === 'string' ? plaintext : plaintext.toString('latin1')).match(UUID) ?? [];
}
