/** Whether the items that the live server has at the end of a run do what they did in the backup. */
import { asFailure, Failure } from '../../base/failure.ts';
import { joinWords, warning, type Words } from '../../base/words.ts';
import type { Defect } from '../common/cautions.ts';
import { printableName } from '../common/names.ts';
import type { ItemTarget } from '../kinds/kind.ts';
import type { PlannedItem } from './plan.ts';
import type { ItemWrites } from './write.ts';

/**
 * Asks each kind about its items that are back, or that were there. A check that fails is a defect, unless the token is
 * only not permitted to make it.
 */
export async function findDefects(
  target: ItemTarget,
  plan: readonly PlannedItem[],
  { written, stopped }: ItemWrites,
  log: (line: Words) => void,
): Promise<Defect[]> {
  if (stopped !== undefined) return [];
  // A part of a CA that a user has changed is still what its certificates depend on.
  const isThere = (item: PlannedItem): boolean =>
    written.has(item) || item.state === 'same' || (item.state === 'changed' && item.kind.onlyWithMount !== undefined);
  const defects: Defect[] = [];
  for (const [kind, items] of Map.groupBy(plan.filter(isThere), (item) => item.kind)) {
    try {
      defects.push(...((await kind.defectsOf?.(target, items)) ?? []));
    } catch (error) {
      const { code, message, hint } = asFailure(error);
      const text = `not checked whether the ${kind.noun[1]} work: ${message}`;
      defects.push(code === 'server-forbidden' ? { text, isUnchecked: true } : { text, hint, code });
    }
  }
  const printable = defects.map((each) => ({ ...each, text: printableName(each.text) }));
  for (const each of printable.filter(({ isUnchecked }) => isUnchecked)) log(warning(describeDefect(each)));
  return printable.filter(({ isUnchecked }) => isUnchecked !== true);
}

/** A defect with its fix, for a warning. */
export function describeDefect({ text, hint }: Defect): string {
  return hint === undefined ? text : `${text}. ${hint}`;
}

/** The failure for the first of some defects. @param cures lines with the commands that end any of them */
export function defectFailure(
  path: string,
  [first, ...others]: readonly Defect[],
  cures: readonly Words[] = [],
): Failure | undefined {
  if (first === undefined) return undefined;
  const more = others.length === 0 ? '' : `; the warnings have ${others.length} more`;
  const message = `${path}: does not work as before: ${first.text}${more}`;
  const hints = [first.hint ?? [], cures].flat();
  return new Failure(first.code ?? 'server-failed', message, {
    hint: hints.length > 0 ? joinWords(hints, '\n') : undefined,
  });
}
