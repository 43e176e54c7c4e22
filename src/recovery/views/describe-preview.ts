import { describeKeyChanges, type KeyChanges } from '../../api/key-changes.ts';
import { type Effect, EFFECTS, type Preview } from '../../api/preview.ts';
import { table, wrap } from '../../base/layout.ts';
import { printableName } from '../common/names.ts';
import { describeGaps } from './describe-compared.ts';

/** The most names that a preview shows. With the counts and the plan of a restore, these fill a screen. */
const MAX_NAMES = 20;

const VERBS: Readonly<Record<Effect, { readonly one: string; readonly many: string }>> = {
  disappears: { one: 'disappears', many: 'disappear' },
  changes: { one: 'changes', many: 'change' },
  comesBack: { one: 'comes back', many: 'come back' },
};

type Part = readonly [title: string, names: Preview['parts'][string]];

/**
 * Formats a preview: the counts, the first names, and what was not compared.
 * @param backup what to call its backup
 * @param keys those that the restore puts back, unless a plan shows them and its effects outside
 */
export function describePreview(preview: Preview, backup: string, keys?: KeyChanges): string {
  const { clusters, unfinished } = preview;
  const parts = Object.entries(preview.parts).filter(([, names]) => EFFECTS.some((each) => names[each].length));
  const restore = `A restore of ${printableName(backup)}`;
  return [
    ...(clusters === undefined
      ? []
      : [`The backup is of ANOTHER cluster: ${clusters.backup}, while the live one is ${clusters.live}.`, '']),
    ...(parts.length === 0
      ? [`${restore} would change no namespaces, secrets engines, auth methods, policies or KV secrets.`]
      : [`${restore} would change this in the live data:`, '', describeCounts(parts), ...describeNames(parts)]),
    ...(keys === undefined ? [] : ['', ...describeKeys(keys), ...describeOutside(preview)]),
    '',
    ...describeGaps(preview),
    ...unfinished.map(
      (engine) =>
        `Not compared: secrets of ${printableName(engine)} that are half written or half deleted. ` +
        'Comparing two backups names them.',
    ),
  ].join('\n');
}

function describeKeys(keys: KeyChanges): string[] {
  const effects = describeKeyChanges(keys);
  return effects.length === 0 ? ['No key changes.'] : ['keys', ...effects.map((effect) => wrap(effect, 2))];
}

function describeOutside({ outside }: Preview): string[] {
  return outside === undefined ? [] : ['', 'outside OpenBao', ...outside.map((effect) => wrap(effect, 2))];
}

function describeCounts(parts: readonly Part[]): string {
  return table([
    ['', ...EFFECTS.map((effect) => VERBS[effect].many)],
    ...parts.map(([title, names]) => [
      title,
      ...EFFECTS.map((effect) => names[effect].length.toLocaleString('en').padStart(VERBS[effect].many.length)),
    ]),
  ]);
}

function describeNames(parts: readonly Part[]): string[] {
  const counts = parts.flatMap(([, names]) => EFFECTS.map((effect) => names[effect].length));
  const most = fairShare(counts);
  const lines = (effect: Effect, names: readonly string[]): string[] => [
    ...names.slice(0, most).map((name) => `  ${VERBS[effect].one.padEnd(10)}  ${printableName(name)}`),
    ...(names.length > most ? [`${''.padEnd(14)}and ${(names.length - most).toLocaleString('en')} more`] : []),
  ];
  return [
    '',
    ...parts.flatMap(([title, names]) => [title, ...EFFECTS.flatMap((each) => lines(each, names[each]))]),
    ...(counts.some((count) => count > most) ? ['', 'Add --output=json for all names.'] : []),
  ];
}

/** How many names each list may show, so that a thousand secrets do not hide one policy. */
function fairShare(counts: readonly number[]): number {
  const shownWith = (most: number): number => counts.reduce((sum, count) => sum + Math.min(count, most), 0);
  let most = MAX_NAMES;
  while (most > 1 && shownWith(most) > MAX_NAMES) most -= 1;
  return most;
}
