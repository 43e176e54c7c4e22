/**
 * Which member restarts next during a restore. After a restore, all of them have to:
 * - OpenBao keeps its TLS key for Raft connections if the restored key has the same rotation count (`setTLSKeyring`). A
 *   member that starts later loads the restored key and cannot connect: `tls: unrecognized name`. This happens with a
 *   backup of another cluster, and when a restore is undone. The key is encrypted, so the operator cannot compare it.
 * - From OpenBao 2.5 on, standbys keep serving the old policies and mounts.
 *
 * Progress is read from the age of the pods, so an interrupted reconcile loses nothing.
 */
import { type Member, observeMembers, serverContainerStatus } from '../../model/members.ts';
import { memberNames } from '../../model/names.ts';
import { hasStandbyReads, type ServerState } from '../../openbao/state.ts';
import { isObserved } from '../model/rollout.ts';
import { readSealKeyIds } from '../model/secrets.ts';
import { phaseStart, type RestoreReadContext } from './context.ts';
import type { RestoreObservation } from './observed.ts';

/** The members by whether their pod was created before or in the current phase. */
function membersOf({ operator, names, sets, restore }: RestoreReadContext): Record<'old' | 'restarted', Member[]> {
  const pods = operator.pods.list(names.namespace);
  const updateRevision = isObserved(sets.active) ? sets.active?.status?.updateRevision : undefined;
  const select = ({ isOld }: { readonly isOld: boolean }): Member[] =>
    observeMembers(
      names,
      pods.filter(({ metadata }) => new Date(metadata.creationTimestamp) < phaseStart(restore) === isOld),
      { updateRevision, now: operator.now() },
    );
  return { old: select({ isOld: true }), restarted: select({ isOld: false }) };
}

/**
 * A member that has sealed itself, as a leader does if it loses its leadership while it applies the snapshot. OpenBao
 * unseals automatically only at startup. A member that is already terminating comes first.
 */
export function sealedMember(ctx: RestoreReadContext): Member | undefined {
  const { old } = membersOf(ctx);
  return old.find(({ leaving }) => leaving) ?? old.find(({ sealed }) => sealed === true);
}

/**
 * A restarted member that cannot start with a spec that has changed since. The cluster's own reconcile replaces none
 * during a restore.
 */
export function outdatedMember(ctx: RestoreReadContext): Member | undefined {
  return membersOf(ctx).restarted.find(({ serves, current, problem }) => !serves && !current && problem !== undefined);
}

/**
 * A member to restart with a changed spec while none can lead, as with audit devices that were not checked. The spec
 * may now have what those need.
 */
export function memberThatCannotLead(ctx: RestoreReadContext, states: readonly ServerState[]): Member | undefined {
  const isLeaderless = states.length > 0 && states.every(({ role }) => role === 'standby');
  if (!isLeaderless || ctx.restore.status?.audit?.notChecked === undefined) return undefined;
  const members = Object.values(membersOf(ctx)).flat();
  return members.find(({ leaving }) => leaving) ?? members.find(({ current }) => !current);
}

/** The next of the unsealed members to restart: one at a time, and the leader last. */
export async function nextRestart(ctx: RestoreReadContext): Promise<Partial<RestoreObservation>> {
  const { old, restarted } = membersOf(ctx);
  const starting = restarted.find(({ serves }) => !serves)?.pod;
  const { version } = ctx.cluster.status ?? {};
  // A partial restore keeps the TLS key.
  const owed = old.filter(({ active }) => ctx.wanted.partial === undefined || needsRestart({ active, version }));
  const restart = old.find(({ leaving }) => leaving) ?? owed.find(({ active }) => !active) ?? owed[0];
  if (restart === undefined) return { starting };
  // Without force, OpenBao has checked the backup against its seal.
  return { starting, ...(ctx.wanted.force ? await checkForcedRestart(ctx, restart) : { restart }) };
}

/**
 * Decides whether a member may restart after a forced restore. It can keep serving with the root key in its memory,
 * although it could not unseal again.
 */
async function checkForcedRestart(ctx: RestoreReadContext, restart: Member): Promise<Partial<RestoreObservation>> {
  const needed = ctx.restore.status?.sealKeyId;
  const configured = await readSealKeyIds(ctx);
  // With an unknown key, the first standby is the test. Never risk the only member.
  if (needed === undefined || configured === undefined) return ctx.spec.replicas > 1 ? { restart } : {};
  if (configured.includes(needed)) return { restart };
  const kept =
    `${restart.pod} has to restart, and cannot: the restored data needs seal key ${needed}. ` +
    'Add that key as previous_key in ' +
    'spec.unseal.config';
  return { restart, kept, lacksSealKey: true };
}

/**
 * Whether members may be unable to reach each other because only some have restarted. They then lag or have no leader
 * until the others have restarted too.
 */
export function mayBeSplit({ operator, names, restore }: RestoreReadContext, states: readonly ServerState[]): boolean {
  const isUnsealed = states.every(({ role }) => role === 'active' || role === 'standby');
  // A member with another cluster ID has not received the snapshot yet, and would load the old key again.
  if (!isUnsealed || new Set(states.map(({ clusterId }) => clusterId)).size !== 1) return false;
  const sent = new Date(restore.status?.startTime ?? phaseStart(restore));
  return memberNames(names.members, states.length).some((name) => {
    const pod = operator.pods.get(`${names.namespace}/${name}`);
    return (
      pod && new Date(serverContainerStatus(pod)?.state?.running?.startedAt ?? pod.metadata.creationTimestamp) > sent
    );
  });
}

/** Whether a server keeps serving the old policies and mounts until it restarts. */
export function needsRestart({
  active,
  version,
}: {
  readonly active: boolean;
  readonly version: string | undefined;
}): boolean {
  return !active && version !== undefined && hasStandbyReads({ version });
}
