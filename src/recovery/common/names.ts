/** Names from a backup, as a terminal shows them. */
import { shellWord } from '../../base/shell.ts';
import { UNPRINTABLE } from './paths.ts';

/** Whether a relative name may be shown. */
export type MaySee = (name: string) => boolean;

/** The most names that one line shows by default. */
const SHOWN_NAMES = 10;

/** A name from a backup, for a terminal. */
export function printableName(name: string): string {
  return name.toWellFormed().replace(new RegExp(UNPRINTABLE, 'gu'), encodeURIComponent);
}

/** The first names that may be shown, after a colon; empty if there is none. */
export function leadingNames(names: readonly string[], maySee: MaySee, limit = SHOWN_NAMES): string {
  const shown = names.filter(maySee).toSorted().slice(0, limit);
  if (shown.length === 0) return '';
  const more = names.length > shown.length ? ` and ${names.length - shown.length} more` : '';
  return `: ${shown.map((name) => shellWord(printableName(name))).join(', ')}${more}`;
}

/** A number of secrets, in words. */
export function countSecrets(count: number): string {
  return `${count} ${count === 1 ? 'secret' : 'secrets'}`;
}

/** Such as `1 policy` or `2 policies`. */
export function countWithNoun(number: number, [one, many]: readonly [string, string]): string {
  return `${number} ${number === 1 ? one : many}`;
}
