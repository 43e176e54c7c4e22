import type { ItemName, RecoveredItems } from '../../api/recovered-items.ts';
import type { Kind } from '../kinds/kind.ts';
import { kindsOf } from '../kinds/kinds.ts';

/** The kind of an item that an executor has sent; undefined for one of a later version. */
export function kindOf({ type }: Pick<RecoveredItems, 'type'>, { kind }: ItemName): Kind | undefined {
  return kindsOf(type).find(({ noun }) => noun[0] === kind);
}
