import type { ObjectInfo } from '../../stores/store.ts';

/**
 * Small objects next to a backup, named by these suffixes.
 * - `keep`: it is the last good one before a break. A listing shows this even after a lifecycle rule has archived the manifest.
 * - `replaced`, `replacing`, `revised`: 0.2.0 has recorded a restore that followed it.
 * - `restored`: it was restored. Only the time at which the store received this mark counts.
 * - `counts`: its contents per engine, which a manifest of an earlier release lacks.
 * - `lasting`: its contents with the counts of what lasts. Earlier executors take a backup with `counts` for one of 0.1.0, and keep less.
 * - `damaged`: it has failed a verification. Numbered findings may follow: see {@link markOf}.
 */
const SIDECARS = [
  'keep',
  'replaced',
  'replacing',
  'revised',
  'restored',
  'counts',
  'lasting',
  'damaged',
] as const;

/** Matches the suffix of any sidecar, without its dot. */
export const SIDECAR_KINDS = `${SIDECARS.join('|')}|(?:intact|damaged)-\\d+`;

/** The marks by which 0.2.0 records a restore. */
export const RECORDS = ['revised', 'replaced', 'replacing'] as const;

/** One sidecar of the backup with this key. */
export interface Sidecar {
  readonly key: string;
  readonly kind: (typeof SIDECARS)[number] | `${'intact' | 'damaged'}-${number}`;
}

/** The key of a sidecar. */
export const sidecarKey = ({ key, kind }: Sidecar): string => `${key}.${kind}`;

/** The mark of a damaged backup, as a listing shows it. */
export interface DamageMark {
  /** Whether the store received the snapshot after the last finding. That proves nothing: a move of the bucket changes all times. */
  readonly isStoredAgain: boolean;
}

/** The findings that may have a number. If two runs have written the same one at once, the last of these counts. */
export function findingsAt(key: string, number: number): Sidecar[] {
  if (number === 0) return [{ key, kind: 'damaged' }];
  return [
    { key, kind: `intact-${number}` },
    { key, kind: `damaged-${number}` },
  ];
}

/** Whether a finding is that its backup is damaged. */
export function saysDamaged(finding: Sidecar | undefined): finding is Sidecar {
  return finding?.kind.startsWith('damaged') === true;
}

/**
 * The mark of a backup among the objects of a listing; undefined if it has none, or that has ended.
 *
 * A backup that fails a verification gets the sidecar `.damaged`. Credentials that may not delete can neither remove nor replace it, so
 * they add their later findings: `.intact-1`, `.damaged-2` and so on, without gaps. The last finding counts, and none without `.damaged`.
 */
export function markOf(key: string, objects: ReadonlyMap<string, ObjectInfo>): DamageMark | undefined {
  let last: Sidecar | undefined;
  for (let number = 0; ; number += 1) {
    const found = findingsAt(key, number).findLast((each) => objects.has(sidecarKey(each)));
    if (found === undefined) break;
    last = found;
  }
  if (!saysDamaged(last)) return undefined;
  const timeOf = (name: string): number => objects.get(name)?.modified.getTime() ?? 0;
  return { isStoredAgain: timeOf(key) > timeOf(sidecarKey(last)) };
}
