/**
 * The names of sidecars, and the rule for marks of damage. A sidecar is a small object beside a backup, whose key is
 * the backup's key with a suffix.
 */
import type { ObjectInfo } from '../../stores/store.ts';
import { FORMER_SIDECARS } from './version-1.ts';

/**
 * The suffixes of sidecars, and what each says about its backup.
 * - `keep`: the backup is the last good one before a break. A listing shows this even after a lifecycle rule has
 *   archived the manifest.
 * - `restored`: the backup was restored. Only the time at which the store received this mark counts.
 * - `deleting`: retention has begun to delete the backup, so its missing snapshot is no loss.
 * - `damaged`: the backup has failed a verification. Numbered findings may follow: see {@link findDamageMark}.
 */
const SIDECARS = ['keep', 'restored', 'deleting', 'damaged', ...FORMER_SIDECARS] as const;

/** The source of a regular expression that matches the suffix of any sidecar, without its dot. */
export const SIDECAR_KINDS = `${SIDECARS.join('|')}|(?:intact|damaged)-\\d+`;

/** One sidecar of the backup with this key. */
export interface Sidecar {
  readonly key: string;
  readonly kind: (typeof SIDECARS)[number] | `${'intact' | 'damaged'}-${number}`;
}

/** Returns the key of a sidecar. */
export const sidecarKey = ({ key, kind }: Sidecar): string => `${key}.${kind}`;

/** The mark of a damaged backup, as a listing shows it. */
export interface DamageMark {
  /**
   * Whether the store received the snapshot after the last finding. That does not prove a repair, because a move of the
   * bucket changes all times.
   */
  readonly isStoredAgain: boolean;
}

/**
 * Returns the sidecars that the finding with this number can be. A finding is the result of a verification. If two runs
 * have written different findings with one number, the last in this list counts.
 */
export function findingsAt(key: string, number: number): Sidecar[] {
  if (number === 0) return [{ key, kind: 'damaged' }];
  return [
    { key, kind: `intact-${number}` },
    { key, kind: `damaged-${number}` },
  ];
}

/** Whether a finding says that its backup is damaged. */
export function saysDamaged(finding: Sidecar | undefined): finding is Sidecar {
  return finding?.kind.startsWith('damaged') === true;
}

/**
 * Finds a backup's mark of damage among the objects of a listing. Returns undefined if the backup has no mark, or if a
 * later finding has ended the mark.
 *
 * A backup that fails a verification gets the sidecar `.damaged`. Credentials that may not delete can neither remove
 * nor replace that sidecar, so they add their later findings: `.intact-1`, `.damaged-2` and so on, without gaps. The
 * last finding counts. Without `.damaged`, no numbered finding counts.
 */
export function findDamageMark(key: string, objects: ReadonlyMap<string, ObjectInfo>): DamageMark | undefined {
  let last: Sidecar | undefined;
  for (let number = 0; ; number += 1) {
    const found = findingsAt(key, number).findLast((finding) => objects.has(sidecarKey(finding)));
    if (found === undefined) break;
    last = found;
  }
  if (!saysDamaged(last)) return undefined;
  const timeOf = (name: string): number => objects.get(name)?.modified.getTime() ?? 0;
  return { isStoredAgain: timeOf(key) > timeOf(sidecarKey(last)) };
}
