import { lacksMountTypes, type MountCategory, needsPlugin } from '../../../api/mount-types.ts';
import { asFailure } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';
import { versionOf } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';
import { imageIn } from '../../../model/server-pod.ts';
import type { ReadContext } from '../../model/context.ts';
import type { Mounts, ServerMount } from '../../model/openbao.ts';
import { wantedImage } from '../../model/settings.ts';
import { hasOtherVersion, isKnownVersion } from './known-version.ts';
import { type CurrentPhase, phase } from './phases.ts';

/**
 * Annotation of an OpenBaoCluster. With `unreadable`, an upgrade does not wait for mounts that the operator may not
 * read; with `all`, for none.
 */
export const SKIP_MOUNT_CHECK = 'openbao.org/skip-mount-check';

/** The most names in a message. */
const MAX_NAMES = 10;

/**
 * Why an upgrade may not begin: it would end logins or engines, or that is not known. Only an upgrade that could do so
 * asks OpenBao.
 */
export async function findMountsObstacle(
  ctx: ReadContext,
  members: readonly Member[],
): Promise<CurrentPhase | undefined> {
  const skipped = ctx.cluster.metadata.annotations?.[SKIP_MOUNT_CHECK];
  const version = versionOf(wantedImage(ctx.spec, ctx.operator.settings));
  if (skipped === 'all' || !lacksMounts(version) || !stillHasMounts(ctx, members)) return undefined;
  // A rehearsal runs every mount of every namespace, also those that the operator cannot read.
  const { rehearse } = ctx.spec.upgrade;
  try {
    const mounts = await ctx.openbao.readMounts();
    return (
      needPlugins(mounts, version) ?? (rehearse || skipped === 'unreadable' ? undefined : unreadable(mounts, version))
    );
  } catch (error) {
    ctx.signal.throwIfAborted();
    return rehearse ? undefined : phase('mountsNotRead', version, asFailure(error).message, `${SKIP_MOUNT_CHECK}=all`);
  }
}

function lacksMounts(version: string | undefined): version is string {
  return version !== undefined && isKnownVersion(version) && lacksMountTypes(version);
}

/**
 * Whether the members still have the built-in mount types that later versions lack. False once a set of members has a
 * version without them: an upgrade that has begun must be able to end.
 */
function stillHasMounts({ cluster, sets }: ReadContext, members: readonly Member[]): boolean {
  const versionsOfSets = [sets.active, sets.other].map((set) => versionOf(imageIn(set) ?? ''));
  const running = members.find(({ active }) => active)?.version ?? cluster.status?.version;
  return sets.active !== undefined && !members.some(hasOtherVersion) && ![...versionsOfSets, running].some(lacksMounts);
}

function needPlugins({ methods, engines }: Mounts, version: string): CurrentPhase | undefined {
  const among = (mounts: readonly ServerMount[], category: MountCategory): ServerMount[] =>
    mounts.filter(({ type, isBuiltIn }) => isBuiltIn && needsPlugin(version, category, type));
  const ending = [...among(methods, 'auth'), ...among(engines, 'secret')];
  const names = ending.map(({ path, type }) => `${path} (${type})`);
  return names.length === 0 ? undefined : phase('mountsNeedPlugins', version, firstNames(names, MAX_NAMES));
}

function unreadable({ forbidden, namespaces }: Mounts, version: string): CurrentPhase | undefined {
  const names = [...forbidden, ...namespaces.map((name) => `the namespace ${name}`)];
  if (names.length === 0) return undefined;
  return phase('mountsUnreadable', version, firstNames(names, MAX_NAMES), `${SKIP_MOUNT_CHECK}=unreadable`);
}
