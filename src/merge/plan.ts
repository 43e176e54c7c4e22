/** Decides what goes from a backup into a fresh snapshot. It walks the namespaces of the backup. */
import { Draft, type MergeRequest } from './draft.ts';
import { planIdentities, planIdentitiesOfLost } from './identities/plan.ts';
import type { MergeSides, PlacedMount, PlacedNamespace } from './inventory.ts';
import { planExternalKeys } from './plan-external-keys.ts';
import { isBuiltInMount, newcomersAt, planMount, takeMount, takePlugins } from './plan-mounts.ts';
import { planSingleEntries, planSingleEntriesOfLost } from './plan-single-entries.ts';
import { planPutBack } from './put-back.ts';
import { writeRows } from './rows.ts';
import type { MergeSources } from './sources.ts';

/** A merge. It may be written only if it has no obstacles. */
export type MergePlan = Pick<
  Draft,
  'sides' | 'changes' | 'items' | 'obstacles' | 'skipped' | 'backAlready' | 'nameable'
>;

/**
 * Plans a merge. The snapshots are read only if a named mount still exists.
 * @throws {Failure} `UnknownLayout`, or `snapshot-unproven`
 */
export async function planMerge(sides: MergeSides, request: MergeRequest, sources: MergeSources): Promise<MergePlan> {
  const draft = planMissing(sides, request);
  if (draft.existing.length > 0) await planPutBack(draft, sources);
  takePlugins(draft);
  writeRows(draft);
  return draft;
}

/** The first half of {@link planMerge}: what the live data lacks of a selection. */
export function planMissing(sides: MergeSides, request: MergeRequest): Draft {
  const draft = new Draft(sides, request);
  const { onlyMissing, reset = [] } = request.selection;
  planInside(draft, { backup: sides.backup.root, live: sides.live.root }, onlyMissing);
  for (const path of draft.unmatched) {
    const outer = sides.backup.mounts.values().find((mount) => canBeNamed(mount) && path.startsWith(mount.path));
    draft.obstacles.push(outer ? { path, reason: 'InsideOf', outer: outer.path } : { path, reason: 'NotInBackup' });
  }
  const mounts = new Set([...sides.backup.mounts.values()].flatMap((each) => (isBuiltInMount(each) ? [] : each.path)));
  for (const path of reset.filter((each) => !mounts.has(`${each}/`) && !draft.unmatched.has(each)))
    draft.obstacles.push({ path, reason: 'NoMountToReset' });
  for (const path of draft.unusedExceptions) draft.obstacles.push({ path, reason: 'NothingToLeaveOut' });
  return draft;
}

const canBeNamed = (mount: PlacedMount): boolean => !isBuiltInMount(mount) || mount.row.path === 'identity/';

/** A namespace that both sides have. @param takesAll whether all that is missing in it comes back */
function planInside(draft: Draft, both: MergeSides<PlacedNamespace>, takesAll: boolean): void {
  const { backup, live } = both;
  const closed = live.closed ?? backup.closed;
  if (closed !== undefined) {
    for (const path of draft.claimBelow(backup.path)) draft.obstacles.push({ path, reason: closed });
    // A namespace that is being deleted is about to be missing.
    if (takesAll && closed === 'BeingDeleted') draft.obstacles.push({ path: backup.path, reason: closed });
    else if (takesAll) draft.passOver({ path: backup.path, reason: closed });
    return;
  }
  planContents(draft, both, takesAll);
  for (const child of backup.children) {
    const twin = live.children.find(({ uuid }) => uuid === child.uuid);
    const isWanted = draft.claim(child.path, { isImplied: takesAll });
    if (twin === undefined) planLost(draft, child, both, isWanted);
    else planInside(draft, { backup: child, live: twin }, isWanted);
  }
}

function planContents(draft: Draft, both: MergeSides<PlacedNamespace>, takesAll: boolean): void {
  if (both.live.isLocked) draft.locked.push(both.live.path);
  for (const mount of both.backup.mounts) {
    if (!isBuiltInMount(mount) && draft.claim(mount.path, { isImplied: takesAll })) planMount(draft, mount, both.live);
  }
  const takesIdentities = draft.claim(`${both.backup.path}identity/`, { isImplied: takesAll });
  const entityIds = takesIdentities ? planIdentities(draft, both) : new Set<string>();
  planSingleEntries(draft, both, { takesAll, takesIdentities, entityIds });
  planExternalKeys(draft, both.backup);
}

/** A namespace that only the backup has, in one that both have. */
function planLost(draft: Draft, lost: PlacedNamespace, parent: MergeSides<PlacedNamespace>, isWanted: boolean): void {
  if (isWanted) {
    const newcomers = newcomersAt(lost.path, parent.live);
    for (const by of newcomers) draft.obstacles.push({ path: lost.path, reason: 'Taken', by });
    takeNamespace(draft, lost, parent.backup);
  }
  for (const path of draft.claimBelow(lost.path)) draft.obstacles.push({ path, reason: 'InsideOf', outer: lost.path });
}

/**
 * Brings back a lost namespace with its mounts and children. Its tokens, leases and cubbyholes were revoked with it,
 * and stay so.
 */
function takeNamespace(draft: Draft, namespace: PlacedNamespace, parent: PlacedNamespace): void {
  const { path, uuid, closed, isLocked, storage } = namespace;
  if (closed !== undefined) {
    draft.passOver({ path, reason: closed === 'OwnSeal' ? closed : 'HalfDeletedInBackup' });
    return;
  }
  if (isLocked) draft.locked.push(path);
  draft.list({ kind: 'namespace', path, id: uuid });
  draft.copy(`${parent.storage.prefix}core/namespaces/${uuid}`);
  // A deletion can leave entries behind.
  const leftovers = draft.sides.live.survey.parts.keys().filter((part) => part.startsWith(storage.prefix));
  for (const part of leftovers) draft.changes.dropped.add(part);
  draft.changes.taken.add(storage.prefix);
  for (const mount of namespace.mounts) {
    if (isBuiltInMount(mount)) takeMount(draft, mount);
    else if (draft.claim(mount.path, { isImplied: true })) planMount(draft, mount, undefined);
  }
  planIdentitiesOfLost(draft, namespace);
  planSingleEntriesOfLost(draft, namespace);
  for (const child of namespace.children.filter((each) => draft.claim(each.path, { isImplied: true })))
    takeNamespace(draft, child, namespace);
}
