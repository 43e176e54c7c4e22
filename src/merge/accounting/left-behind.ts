/** Finds all that a backup has, and that the cluster still lacks after a merge. */
import type { PartialItem } from '../../api/partial-restore.ts';
import { UnknownLayout } from '../../reader/failures.ts';
import type { MergeObstacle, MergeRequest } from '../draft.ts';
import {
  identityFolderOf,
  keysBelow,
  type MergeSides,
  type PlacedNamespace,
  type SnapshotInventory,
} from '../inventory.ts';
import { type OwnObject, ownObjectsOf } from '../own-objects.ts';
import { type MergePlan, planMissing } from '../plan.ts';

/** What a merge does not bring back. */
export interface LeftBehind {
  /** What another partial restore could bring back. */
  readonly stillMissing: readonly PartialItem[];
  /** What none can. */
  readonly skipped: readonly MergeObstacle[];
}

/**
 * Compares the backup with the merged data.
 * @throws {UnknownLayout} if logins come back, and the identities cannot be read
 */
export function findLeftBehind(
  plan: MergePlan,
  merged: SnapshotInventory,
  { selection, now }: MergeRequest,
): LeftBehind {
  const sides = { backup: plan.sides.backup, live: merged };
  const all = { only: [], except: [], onlyMissing: true, managed: selection.managed ?? [] };
  const others = sides.backup.namespaces.flatMap((namespace) => unrestorableIn(plan, merged, namespace));
  try {
    const { items, skipped, obstacles } = planMissing(sides, { selection: all, now });
    const unlisted = obstacles.filter(({ reason }) => reason === 'OwnSeal' || reason === 'BeingDeleted');
    return { stillMissing: items, skipped: [...skipped, ...unlisted, ...others] };
  } catch (error) {
    // Only for logins does it matter which identities are gone.
    if (!(error instanceof UnknownLayout) || plan.items.some(({ kind }) => kind === 'auth')) throw error;
    return { stillMissing: [], skipped: [...plan.skipped, ...others, { path: 'identity/', reason: 'NotCompared' }] };
  }
}

/** The settings and unknown entries of a namespace. One that is missing is named as a whole. */
function unrestorableIn({ sides }: MergePlan, merged: SnapshotInventory, namespace: PlacedNamespace): MergeObstacle[] {
  const { backup } = sides;
  if (!merged.namespaces.some(({ uuid }) => uuid === namespace.uuid)) return [];
  const objects = ownObjectsOf(backup, namespace);
  const isMissing = ({ key }: OwnObject): boolean => !merged.survey.held.has(key);
  const differs = (each: OwnObject): boolean =>
    isMissing(each) || !backup.plaintext(each.key).equals(merged.plaintext(each.key));
  const settings = objects.filter((each) => each.kind === 'setting' && differs(each));
  const unknown = objects.filter((each) => each.kind === 'unknown' && isMissing(each));
  const byFolder = Map.groupBy(unknown, ({ path }) => namespace.path + beginningOf(path.slice(namespace.path.length)));
  const counts = [...byFolder].map(([path, { length }]) => [path, length] as const);
  return [
    ...settings.map(({ path }) => ({ path, reason: 'SettingDiffers' as const })),
    ...[...counts, [`${namespace.path}identity/`, unreadIdentityEntries(sides, namespace)] as const]
      .filter(([, count]) => count > 0)
      .map(([path, count]) => ({ path, reason: 'UnknownEntries' as const, count })),
  ];
}

/** The first two segments of a key. The rest may be a name or a token. */
const beginningOf = (key: string): string => /^[^/]*\/?[^/]*\/?/.exec(key)?.[0] ?? key;

/** How many more entries the backup's identity store has than the live one, of those whose names no survey keeps. */
function unreadIdentityEntries({ backup, live }: MergeSides, namespace: PlacedNamespace): number {
  const twin = live.namespaces.find(({ uuid }) => uuid === namespace.uuid);
  const count = ({ survey }: SnapshotInventory, where: PlacedNamespace): number =>
    (survey.parts.get(identityFolderOf(where))?.entries ?? 0) - keysBelow(where, identityFolderOf(where)).length;
  return twin === undefined ? 0 : count(backup, namespace) - count(live, twin);
}
