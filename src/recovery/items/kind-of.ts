import type { ItemName, RecoveredItems } from '../../api/recovered-items.ts';
import type { ItemKind } from '../kinds/kind.ts';
import { kindsOf } from '../kinds/kinds.ts';

/** All that a token has to be allowed to read, to get the item at a path. */
export function pathsToRead(kind: ItemKind | undefined, path: string): string[] {
  return [path, ...(kind?.parts ?? []).map((part) => path + part)];
}

/** The kind of an item that an executor has sent; undefined if its mount has no such kind. */
export function itemKindOf({ type }: Pick<RecoveredItems, 'type'>, { kind }: ItemName): ItemKind | undefined {
  return kindsOf(type).find(({ noun }) => noun[0] === kind);
}
