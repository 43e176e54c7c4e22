/** The items of a partial restore in short, for results and warnings. */
import { PARTIAL_KINDS, type PartialItem, type PartialKind, type PartialPlan } from '../../../api/partial-restore.ts';
import { firstNames } from '../../../base/first-names.ts';
import { printable } from '../../../base/layout.ts';
import { countWithNoun } from '../../common/names.ts';

/** Items of a plan. */
export type PartialItems = readonly PartialItem[];

/** Paths that a sentence names. A report has all. */
const MAX_NAMES = 30;
/** Mounts that a result names. It has to fit into a termination message. */
const MAX_SUMMARIZED = 5;

/** The items of some kinds. */
export function itemsOfKinds(items: PartialItems, ...kinds: readonly PartialKind[]): PartialItems {
  return items.filter(({ kind }) => kinds.includes(kind));
}

/** The items of each kind that has any, in the order of a plan. */
export function itemsByKind(items: PartialItems): (readonly [PartialKind, PartialItems])[] {
  return (Object.keys(PARTIAL_KINDS) as PartialKind[])
    .map((kind) => [kind, itemsOfKinds(items, kind)] as const)
    .filter(([, found]) => found.length > 0);
}

/** The first of some paths, for a sentence. */
export function listPaths(paths: readonly (string | { readonly path: string })[]): string {
  return printable(
    firstNames([...new Set(paths.map((each) => (typeof each === 'string' ? each : each.path)))], MAX_NAMES),
  );
}

/** Such as `2 secrets engines, 1 policy`. */
export function summarizePartial(items: PartialItems): string {
  return itemsByKind(items)
    .map(([kind, { length }]) => countWithNoun(length, PARTIAL_KINDS[kind]))
    .join(', ');
}

/** The mounts that a plan resets, each with what it loses; undefined if there is none. */
export function summarizeDiscarded(items: PartialItems): string | undefined {
  const resets = items.flatMap(({ path, putBack }) => {
    if (putBack === undefined) return [];
    const { disappearing, changed, returning, hasOtherTuning } = putBack;
    const counts = `stored entries: ${disappearing} added, ${changed} changed, ${returning} deleted`;
    return `${printable(path)} (${counts}${hasOtherTuning ? '; its tuning' : ''})`;
  });
  return resets.length === 0 ? undefined : firstNames(resets, MAX_SUMMARIZED);
}

/** The paths of the mounts that a plan leaves alone because they are back already; undefined if there is none. */
export function summarizeBackAlready({ backAlready = [] }: PartialPlan): string | undefined {
  const paths = backAlready.map(({ path }) => printable(path));
  return paths.length === 0 ? undefined : firstNames(paths, MAX_SUMMARIZED);
}
