import type { Kind } from './kind.ts';
import { aclPolicy, passwordPolicy } from './policy.ts';

/** All kinds, in the order in which they are written. */
export const KINDS: readonly Kind[] = [aclPolicy, passwordPolicy];

/** The kinds that a mount has. @param type as in {@link Kind.types} */
export function kindsOf(type: string): Kind[] {
  return KINDS.filter(({ types }) => types.includes(type));
}
