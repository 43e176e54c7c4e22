import type { Finding } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { EMERGENCY_LOGIN } from '../../model/emergency-login.ts';
import { memberNames } from '../../model/names.ts';
import { healthSchema } from '../../openbao/node.ts';
import type { ClusterContext } from '../model/context.ts';
import { RESYNC_INTERVAL_MS } from '../model/maintenance-schedule.ts';
import type { SendToLeader } from '../model/openbao.ts';
import type { CheckedLogin } from './backup-login.ts';
import { hasRefusedRun, isJobRefused, maintainLogins, repairWantedSince } from './maintain-logins.ts';
import { accessFinding, leaderlessFinding } from './operator-access.ts';
import { REFUSALS } from './privileged-sessions.ts';
import { behindFinding, giveVotes, joinedFinding, outsidersAmong, readPeers, removePeers } from './raft.ts';
import { askToStepDown } from './step-down.ts';

/**
 * Milliseconds between two sessions while the operator or backups cannot log in: that may be fixed at any time, without
 * an event.
 */
const LOGIN_RETRY_INTERVAL_MS = 10_000;
/** Milliseconds between two sessions while a new member waits for its vote. */
const VOTE_POLL_INTERVAL_MS = 4_000;
/** Milliseconds between two sessions while members are about to leave. */
const SHRINK_POLL_INTERVAL_MS = 2_000;

/** The result of the maintenance of a cluster inside OpenBao. */
export interface Maintenance {
  readonly findings: readonly Finding[];
  /** Whether surplus members have left the Raft cluster, so that their pods can be deleted. */
  readonly mayShrink: boolean;
  /** Undefined if the login of backups was not checked. */
  readonly backupLogin?: CheckedLogin | undefined;
  /** Fingerprints of all keys of Kubernetes that logins may have. */
  readonly tokenKeys?: readonly string[];
  /** Ready members that are not in the Raft cluster; undefined if that was not checked. */
  readonly outsiders?: readonly string[];
  /** OpenBao's own id of the cluster. */
  readonly clusterId?: string | undefined;
  /** Whether the first administrator has never logged in; undefined if that was not checked. */
  readonly awaitsFirstLogin?: boolean | undefined;
  /** Milliseconds after which the next maintenance is due. */
  readonly requeueAfter?: number;
}

/** Nothing was due. */
export const NOTHING_DUE: Maintenance = { findings: [], mayShrink: false };

/** What maintenance has to know of a cluster. */
interface MaintenanceInput {
  /** Ready members that stay. */
  readonly ready: readonly string[];
  /** Whether surplus members are taken out of the Raft cluster. */
  readonly shrinks: boolean;
  /** Whether Kubernetes shows no member that is ready and leads. */
  readonly lacksLeader?: boolean;
  /** Keeps the password of the first administrator usable, and returns {@link Maintenance.awaitsFirstLogin}. */
  readonly keepAdministrator?: (send: SendToLeader) => Promise<boolean>;
}

/**
 * Does what can be done only inside OpenBao: removes peers, keeps the keys of JWT logins current, checks and repairs
 * the logins. Does nothing while none of that is due.
 */
export async function maintainRaft(ctx: ClusterContext, input: MaintenanceInput): Promise<Maintenance> {
  const { operator, cluster } = ctx;
  const now = operator.now();
  if (hasRefusedRun(ctx)) operator.maintenanceSchedule.advance(cluster.metadata, now, 0);
  // The token of an administrator may come at any time.
  if (isJobRefused(ctx)) operator.maintenanceSchedule.advance(cluster.metadata, now, LOGIN_RETRY_INTERVAL_MS);
  const wait = operator.maintenanceSchedule.dueIn(cluster.metadata, now);
  if (!input.shrinks && wait > 0)
    return { ...NOTHING_DUE, ...operator.maintenanceSchedule.unstored(cluster.metadata), requeueAfter: wait };
  const work = () => ctx.openbao.withSession((send) => maintain(ctx, send, input));
  const maintenance = await work()
    .catch(async (error: unknown) => {
      if (!(error instanceof Failure) || !REFUSALS.includes(error.code)) throw error;
      // The token for data that does not know the operator is given before the restore.
      const since = error.code === 'login-refused' ? undefined : repairWantedSince(ctx);
      if (await ctx.openbao.useAdminToken({ since })) return work();
      throw error;
    })
    .catch((error: unknown) => lockedOut(error, input));
  const { requeueAfter = intervalAfter(maintenance) } = maintenance;
  operator.maintenanceSchedule.record(cluster.metadata, now, requeueAfter, {
    ...maintenance,
    mayShrink: false,
  });
  return { ...maintenance, requeueAfter };
}

function intervalAfter({ findings }: Maintenance): number {
  if (findings.some(({ reason }) => reason === 'AwaitingVote')) return VOTE_POLL_INTERVAL_MS;
  const isWell = findings.every(({ type, status }) => status === 'True' || type === EMERGENCY_LOGIN);
  return isWell ? RESYNC_INTERVAL_MS : LOGIN_RETRY_INTERVAL_MS;
}

function lockedOut(error: unknown, { lacksLeader }: MaintenanceInput): Maintenance {
  if (!(error instanceof Failure) || !TRANSIENT.has(error.code)) throw error;
  const isExpected = lacksLeader === true && !REFUSALS.includes(error.code);
  return { ...NOTHING_DUE, findings: [isExpected ? leaderlessFinding() : accessFinding(error)] };
}

const TRANSIENT: ReadonlySet<string> = new Set([
  'server-unreachable',
  'server-sealed',
  'no-leader',
  'login-refused',
  'server-forbidden',
  'server-failed',
]);

async function maintain(
  ctx: ClusterContext,
  send: SendToLeader,
  { ready, shrinks, keepAdministrator }: MaintenanceInput,
): Promise<Maintenance> {
  const { names, spec, openbao } = ctx;
  const waits =
    shrinks || hasAllMembers(ctx, ready)
      ? await removePeers(send, names, spec.replicas, {
          wait: (time) => openbao.wait(time),
          stepDown: (leader) => askToStepDown(ctx, send, leader),
        })
      : undefined;
  if (shrinks && waits === undefined) {
    // Their pods must be deleted even if the remaining steps fail, so leave those to the next session.
    return { findings: [accessFinding(undefined)], mayShrink: true, requeueAfter: SHRINK_POLL_INTERVAL_MS };
  }
  const peers = await readPeers(send);
  // New members have no votes on purpose.
  const voters = ctx.sets.other === undefined ? memberNames(names.members, spec.replicas) : [];
  await giveVotes(send, voters, peers);
  const membership = joinedFinding(ready, peers, voters);
  const behind = membership.status === 'True' ? await openbao.findBehind(send, ready) : [];
  const joined = behindFinding(names.namespace, behind) ?? membership;
  const { logins, backupLogin, tokenKeys } = await maintainLogins(ctx, send);
  const findings = [...logins, joined, await openbao.maintainEmergencyLogin(send)];
  const awaitsFirstLogin = await keepAdministrator?.(send);
  const maintenance = {
    findings,
    mayShrink: false,
    backupLogin,
    tokenKeys,
    outsiders: outsidersAmong(ready, peers),
    awaitsFirstLogin,
    clusterId: await readClusterId(send),
  };
  return waits === undefined
    ? maintenance
    : {
        ...maintenance,
        findings: [...maintenance.findings, waitingFinding(beforeRemoval(waits))],
        requeueAfter: SHRINK_POLL_INTERVAL_MS,
      };
}

/**
 * Whether exactly the wanted members exist and are ready. Then a further peer has no pod and never gets one, as on kept
 * disks of more members.
 */
function hasAllMembers({ sets, spec }: ClusterContext, ready: readonly string[]): boolean {
  return sets.active?.spec?.replicas === spec.replicas && ready.length === spec.replicas;
}

/** Why surplus members stay: the cluster may need them for its majority until then. */
export function beforeRemoval(event: string): string {
  return `waiting for ${event} before removing surplus members`;
}

/** Why there are not yet as many members as are wanted. */
export function waitingFinding(message: string): Finding {
  return { type: 'Reconciling', status: 'True', reason: 'Progressing', message };
}

/** OpenBao's own id of the cluster: it goes with the data, also into backups. */
export async function readClusterId(send: SendToLeader): Promise<string | undefined> {
  // A leader that has just stepped down would respond with an error otherwise.
  const health = await send('GET', 'sys/health', undefined, { standbyok: 'true' });
  return healthSchema.safeParse(health).data?.clusterId;
}
