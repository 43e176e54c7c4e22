/**
 * A backup that fails a verification gets the sidecar `.damaged`. Credentials that may not delete can neither remove nor replace it, so
 * they add their later findings: `.intact-1`, `.damaged-2` and so on, without gaps. The last finding counts, and none without `.damaged`.
 */
import type { ObjectInfo } from '../../stores/store.ts';
import { sidecarKey, type Sidecar } from './sidecars.ts';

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

/** The mark of a backup among the objects of a listing; undefined if it has none, or that has ended. */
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
