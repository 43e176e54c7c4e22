import { appRole } from './auth/approle.ts';
import { jwtRole, kubernetesRole } from './auth/role.ts';
import type { ItemKind } from './kind.ts';
import { PKI_KINDS } from './pki/pki.ts';
import { aclPolicy, passwordPolicy } from './policy.ts';
import { transitConfig, transitKey } from './transit/key.ts';

/** All kinds, in the order in which they are written. */
export const ITEM_KINDS: readonly ItemKind[] = [
  aclPolicy,
  passwordPolicy,
  transitConfig,
  transitKey,
  ...PKI_KINDS,
  appRole,
  kubernetesRole,
  jwtRole,
];

/** The kinds that a mount has. @param type as in {@link ItemKind.types} */
export function kindsOf(type: string): ItemKind[] {
  return ITEM_KINDS.filter(({ types }) => types.includes(type));
}

/** Whether a path may be that of one item. Only a backup shows whether it is: a KV engine can have the same path. */
export function mayBeItem(path: string): boolean {
  return [...ITEM_KINDS.map(({ folder }) => folder), 'sys/policy/'].some((folder) => `/${path}`.includes(`/${folder}`));
}

/** The API path of an item, relative to its mount. */
export function pathInMount({ kind, name }: { readonly kind: ItemKind; readonly name: string }): string {
  return kind.folder + name;
}
