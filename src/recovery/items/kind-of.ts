import type { ItemName, RecoveredItems } from '../../api/recovered-items.ts';
import type { Kind } from '../kinds/kind.ts';
import { kindsOf } from '../kinds/kinds.ts';

/** All that a token has to be allowed to read, to get the item at a path. */
export function pathsToRead(kind: Kind | undefined, path: string): string[] {
  return [path, ...(kind?.parts ?? []).map((part) => path + part)];
}

/** The kind of an item that an executor has sent; undefined for one of a later version. */
export function kindOf({ type }: Pick<RecoveredItems, 'type'>, { kind }: ItemName): Kind | undefined {
  return kindsOf(type).find(({ noun }) => noun[0] === kind);
}
