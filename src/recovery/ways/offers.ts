/** The messages of `recover` that offer other ways back, because it gives only a likeness, or nothing. */
import type { Loss, PlaceState } from '../../api/named-loss.ts';
import type { Miss, Origin } from '../../api/recovered.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { Failure } from '../../base/failure.ts';
import { joinWords, note, type Words, words } from '../../base/words.ts';
import { waysBack } from '../../ways-back/choose.ts';
import { describeWay, describeWaysBack, listWaysBack, type WaySource } from '../../ways-back/describe.ts';
import { ELSEWHERE, type RecoverFlags } from '../common/flags.ts';
import { isSameMount, MissingPlace } from '../live/mounts.ts';
import type { LiveSession } from '../live/permissions.ts';
import type { LiveServer } from '../live/server.ts';
import { findLoss, findLostNamespace, type MountOfBackup, readServers } from './live-state.ts';
import { lossAt } from './loss-at.ts';

/** The flags of `recover`, with those by which either program chooses where backups are read. */
export type SourcedFlags = RecoverFlags & Pick<WaySource, 'asOf' | 'copy' | 'withoutManifest'>;

/** What a search has found at a path. */
export interface FoundPart extends MountOfBackup, Pick<Origin, 'backup' | 'clusterId'> {
  /** From the root namespace. That of a folder ends in a slash. */
  readonly path: string;
}

/** Leads a command to the backup with this key, where `recover` has read it. */
export function sourceOf(key: string, flags: SourcedFlags, live: Pick<LiveServer, 'namespace' | 'cluster'>): WaySource {
  const { asOf, copy, withoutManifest } = flags;
  // An ID is looked up only in the cluster's own folder, so the user's key or file stays.
  const backup = flags.backup?.includes('/') === true ? flags.backup : nameOf(key);
  return { backup, asOf, copy, withoutManifest, userNamespace: live.namespace, cluster: live.cluster?.name };
}

const restOf = ({ path, namespace, mount }: Pick<FoundPart, 'path' | 'namespace' | 'mount'>): string =>
  path.slice((namespace + mount).length);

/**
 * Notes a less costly way than this run. `--to` asks for a copy, and gets no note.
 * @param state what the plan has found of the mount
 */
export async function offerOriginal(
  live: LiveServer,
  found: FoundPart,
  state: PlaceState,
  flags: SourcedFlags,
): Promise<Words[]> {
  if (flags.to !== undefined || state === 'exists') return [];
  const loss = { ...lossAt({ ...found, state }, restOf(found)), lostNamespace: await findLostNamespace(live, found) };
  const [way] = waysBack(loss, await readServers(live, found.clusterId));
  if (way.command !== 'only') return [];
  const offer = describeWay(way, loss, sourceOf(found.backup, flags, live), 'Instead, you can ');
  return [note(words`recover makes a copy, with new IDs. ${offer}`)];
}

/** The ways back for a loss that a run has met, from the backup of that run. */
export async function offerWaysBack(
  live: LiveServer,
  loss: Loss,
  { backup, clusterId }: Pick<FoundPart, 'backup' | 'clusterId'>,
  flags: SourcedFlags,
): Promise<Words> {
  return describeWaysBack(loss, await readServers(live, clusterId), sourceOf(backup, flags, live));
}

/** The least costly command for each of some losses, from the backup of a run. */
export async function offerCommands(
  live: LiveServer,
  losses: readonly Loss[],
  { backup, clusterId }: Pick<FoundPart, 'backup' | 'clusterId'>,
  flags: SourcedFlags,
): Promise<Words[]> {
  return losses.length === 0
    ? []
    : listWaysBack(losses, await readServers(live, clusterId), sourceOf(backup, flags, live));
}

/**
 * For `catch`: says what has become of the backup's mount or namespace that a run does not find, and how it comes back.
 * @param ownPaths as for {@link findLoss}
 */
export function explainMissingPlace(
  session: LiveSession,
  found: FoundPart,
  { flags, ownPaths }: { readonly flags: SourcedFlags; readonly ownPaths: readonly string[] },
): (error: unknown) => Promise<never> {
  return async (error) => {
    if (!(error instanceof MissingPlace) || !isSameMount(error.place, found)) throw error;
    const loss = await findLoss(session, found, restOf(found), ownPaths);
    const gone = describeGone(loss);
    if (gone === undefined) throw mayNotUse(found);
    const ways = await offerWaysBack(session.live, loss, found, flags);
    const lacking = error.code === 'server-forbidden' ? [error.hintWords ?? ''] : [];
    throw new Failure(error.code, gone, { hint: joinWords([ways, ...lacking, ELSEWHERE], '\n') });
  };
}

function describeGone({ lostNamespace, within }: Loss): string | undefined {
  if (lostNamespace?.state === 'gone') return `${lostNamespace.path}: the namespace is gone`;
  if (within?.state !== 'gone') return undefined;
  const what = within.mount.startsWith('auth/') ? 'auth method' : 'secrets engine';
  return `${within.namespace}${within.mount}: the ${what} is gone`;
}

function mayNotUse({ namespace, mount }: FoundPart): Failure {
  return new Failure('server-forbidden', `${namespace}${mount}: your token may not use it, nor see whether it exists`, {
    hint: "Run the command again with an administrator's token. That of backups may only take snapshots.",
  });
}

/**
 * Ends the failure of a miss with the ways back, if `recover` does not know the kind of its path.
 * @param session undefined if the live server cannot be asked
 */
export async function withOtherWays(
  failure: Failure,
  { unrecoverable: found }: Miss,
  flags: SourcedFlags,
  { session, namespace }: { readonly session: LiveSession | undefined; readonly namespace: string },
): Promise<Failure> {
  if (found === undefined) return failure;
  const rest = restOf(found);
  const loss = session
    ? await findLoss(session, found, rest, [found.path])
    : lossAt({ ...found, state: 'unknown' }, rest);
  const servers = session ? await readServers(session.live, found.clusterId) : {};
  const source = sourceOf(found.backup, flags, session?.live ?? { namespace });
  const ways = describeWaysBack(loss, servers, { ...source, ...beforeLoss(loss, flags) });
  return failure.with({ hint: joinWords([failure.hintWords ?? [], ways].flat(), '\n') });
}

/** Selects an earlier backup, if the newest one with the mount may be from after the loss of a part of it. */
function beforeLoss({ lostNamespace, within }: Loss, { backup, before = 'TIME' }: SourcedFlags): WaySource {
  const isGone = lostNamespace !== undefined || within?.state === 'gone' || within?.state === 'replaced';
  return isGone || backup !== undefined ? {} : { backup: undefined, before };
}
