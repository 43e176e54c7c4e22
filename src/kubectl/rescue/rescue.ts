import { isDeepStrictEqual } from 'node:util';
import { commandForUser } from '../../advice/actions.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { Failure } from '../../base/failure.ts';
import { sentences, warning, words } from '../../base/words.ts';
import { isTrue } from '../../kube/conditions.ts';
import { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { isReady } from '../../model/members.ts';
import { PATHS } from '../../model/server-pod.ts';
import { type AskDisksInput, requireEmptyDisks } from './ask-disks.ts';
import { describeComparison, requireNotBehind } from './behind.ts';
import { type ListBucket, readBucket } from './bucket.ts';
import { compareWithBackups, type DiskComparison } from './compare.ts';
import { describeMembers, describeRescuePlan, warningsOnClaims } from './describe.ts';
import { isSurvivor } from './lost-members.ts';
import { recordOldVolumes } from './old-volumes.ts';
import { planRescue, type RescueFlags, type RescuePlan } from './plan.ts';
import { replaceLost } from './replace-lost.ts';
import { requireSurvivorsUnseal } from './seal-key.ts';
import type { RescuedServers } from './servers.ts';
import { type Sources, type Survey, surveyCluster } from './survey.ts';
import { waitUntil } from './wait.ts';

/** Milliseconds for the survivors to elect a leader, and again for the others to join. */
const RECOVERY_TIMEOUT_MS = 600_000;

/** What a rescue works with. */
export interface RescueContext extends AskDisksInput {
  readonly client: AskDisksInput['client'] & Sources['client'];
  readonly servers: RescuedServers;
  readonly listBucket: ListBucket;
  /** Whether the log goes to a terminal. */
  readonly isTerminal?: boolean;
  /** Rejects unless the user agrees. */
  readonly confirm: () => Promise<void>;
}

/** What a rescue has done. */
export interface Rescued extends RescuePlan {
  readonly comparison: DiskComparison;
}

/**
 * Makes the survivors of a lost quorum a cluster again. It stores no progress and pauses nothing: after an
 * interruption, a rerun finds what is left to do. The restart comes last, when no other member can return with its
 * data.
 * @returns what was done, once the survivors are restarting
 * @throws {Failure} `config` if it refuses
 */
export async function rescue(
  ctx: RescueContext,
  cluster: Stored<OpenBaoCluster>,
  flags: RescueFlags,
): Promise<Rescued> {
  const { servers, log } = ctx;
  const look = (): Promise<Survey> => surveyCluster(ctx, cluster);
  const survey = await look();
  log(describeMembers(survey, ctx.isTerminal === true));
  for (const line of warningsOnClaims(survey)) log(line);
  await disableStalePeers(ctx, survey);
  const plan = planRescue(survey, flags);
  const bucket = await readBucket(ctx.listBucket, ctx.signal);
  const comparison = compareWithBackups(survey, plan.survivors, bucket);
  if (flags.allowBehind !== true) requireNotBehind({ survey, plan, comparison }, ctx.commands);
  log(describeRescuePlan(plan, survey));
  for (const line of describeComparison({ survey, plan, comparison })) log(line);
  await ctx.confirm();
  const verify = async (): Promise<Survey> => {
    const current = await look();
    const planned = planRescue(current, flags);
    // Members behind a network fault may have made a backup.
    const { difference } = compareWithBackups(current, plan.survivors, bucket);
    if (isDeepStrictEqual(planned, plan) && difference === comparison.difference) return current;
    throw new Failure('config', 'the members or their backups have changed in the meantime', {
      hint: 'Nothing was deleted or restarted. Run this command again.',
    });
  };
  await verify();
  for (const { name, copy } of plan.survivors) {
    if (copy === undefined) continue;
    await servers.copy(name, copy);
    log(`${name}: copied its data to ${PATHS.data}/${copy}`);
  }
  // A large copy takes minutes.
  const last = await verify();
  await replaceLost(ctx, plan.lost);
  const asked = await requireEmptyDisks(ctx, look, plan, flags);
  // Waiting for empty disks may have taken minutes too.
  requireSurvivorsUnseal(asked, asked.members.filter(isSurvivor));
  await recordOldVolumes(ctx, last, plan);
  await Promise.all(plan.survivors.map(({ name, index }) => servers.restartWithPeers(name, index, plan.peers)));
  log(`restarting ${plan.survivors.map(({ name }) => name).join(' and ')}`);
  return { ...plan, comparison };
}

/**
 * Renames any peers.json that a survivor has. One from a manual attempt would split off its member at the next restart,
 * even if this rescue is refused.
 */
async function disableStalePeers({ servers, log }: RescueContext, { members }: Survey): Promise<void> {
  for (const { name } of members.filter((member) => isSurvivor(member) && member.probe.hasPeersFile)) {
    await servers.disablePeers(name);
    log(warning(`${name} had a stale peers.json, which is now ${PATHS.data}/raft/peers.json.unused`));
  }
}

/**
 * Waits until a rescued cluster has a leader and is ready.
 * @returns the leader
 * @throws {Failure} `no-leader` or `server-sealed` after a timeout
 */
export async function untilRescued(
  ctx: RescueContext,
  { metadata }: Stored<OpenBaoCluster>,
  { peers }: RescuePlan,
): Promise<string> {
  const { client, namespace, servers, log } = ctx;
  const voters = peers.filter((peer) => !peer.non_voter).map(({ id }) => id);
  let leader = '';
  const hasLeader = async (): Promise<boolean> => {
    for (const name of voters) if ((await servers.probe(name)).role === 'leader') leader = name;
    return leader !== '';
  };
  if (!(await waitUntil(ctx, RECOVERY_TIMEOUT_MS, hasLeader))) {
    throw new Failure('no-leader', `${voters.join(' and ')}: no leader after the restart`, {
      hint: sentences(
        words`Keep all volumes, and see ${commandForUser('showPodLog', { pod: voters[0] ?? '' })}.`,
        'Run this command again when the cause is fixed.',
      ),
    });
  }
  log(`${leader} is the leader, and serves. Waiting for the other members`);
  const labels = `app.kubernetes.io/instance=${metadata.name},app.kubernetes.io/component=server`;
  // The condition is stale while the operator is down.
  const isWhole = async (): Promise<boolean> =>
    (await client.list(Pod, { namespace, labels })).every(isReady) &&
    isTrue((await client.get(OpenBaoClusters, metadata))?.status?.conditions, 'Ready');
  if (await waitUntil(ctx, RECOVERY_TIMEOUT_MS, isWhole)) return leader;
  const status = commandForUser('status', { cluster: metadata.name });
  throw new Failure('server-sealed', `${leader} serves the rescued data, but the cluster is not Ready`, {
    hint: words`Back up now. The other members join when they run: ${status} shows what they wait for.`,
  });
}
