import type { Losses } from './losses.ts';
import type { BackupManifest } from '../snapshot/manifest.ts';
import { countLeading } from './surpass.ts';

/** The guard against lost data, and what it has found. */
export interface Guard {
  /** The backups of one origin, oldest first. */
  readonly ordered: readonly BackupManifest[];
  /** The losses in all of them. */
  readonly losses: Losses;
  readonly lossesIn: (backups: readonly BackupManifest[]) => Losses;
}

/**
 * Keys of the backups that have no reason to be kept, but without which the next run would judge the history differently. Once it
 * is thinned, neighbours are months apart, and what explained the difference between them is gone.
 */
export function neededLinks(
  { ordered, losses: expected, lossesIn }: Guard,
  unwanted: ReadonlySet<string>,
): Set<string> {
  const needed = new Set<string>();
  // Records of restores are tried first. The history is judged the same with `needed` and all of these.
  let spare = ordered
    .filter(({ key }) => unwanted.has(key))
    .sort((a, b) => Number(b.kind === 'pre-restore') - Number(a.kind === 'pre-restore'))
    .map(({ key }) => key);
  const isSameWith = (count: number): boolean => {
    const added = new Set([...needed, ...spare.slice(0, count)]);
    const { isTotal, withData } = lossesIn(ordered.filter(({ key }) => !unwanted.has(key) || added.has(key)));
    return isTotal === expected.isTotal && withData.symmetricDifference(expected.withData).size === 0;
  };
  while (spare.length > 0 && !isSameWith(0)) {
    const last = countLeading([...spare.keys()], (count) => count === 0 || !isSameWith(count)) - 1;
    needed.add(spare[last] ?? '');
    spare = spare.slice(0, last);
  }
  return needed;
}
