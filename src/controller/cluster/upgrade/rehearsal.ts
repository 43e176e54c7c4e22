/**
 * The rehearsal of an upgrade on its pre-upgrade backup. The digest of its Job covers both images and that backup, so
 * the result for another version or backup never counts.
 */
import { command } from '../../../advice/actions.ts';
import { conditionMessage } from '../../../advice/advice.ts';
import { adviceOnDifferences } from '../../../advice/on-upgrades.ts';
import { ACCEPTED_DIFFERENCES, type UpgradeRehearsalStatus } from '../../../api/cluster/upgrade.ts';
import { describeCause } from '../../../api/upgrade-causes.ts';
import { describeAnswerDifference, type UpgradeRehearsal } from '../../../api/upgrade-rehearsal.ts';
import { sentence, withoutStop } from '../../../base/failure.ts';
import { terminatedOf } from '../../../health/job-failure.ts';
import { type JobOutcome, problemOf } from '../../../health/job-outcome.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { isSameRelease, versionOf, withImageVersion } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';
import { labelsOf } from '../../../model/names.ts';
import { upgradeRehearsalJobSpec } from '../../manifests/rehearsal-cron-job.ts';
import { type Run, runsOf, whyStuck } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { hasSameDigest, withDigest } from '../../model/job-digest.ts';
import { executorInput } from '../backup/objects.ts';
import { keyArgument } from '../backup/source-job.ts';
import { type CurrentPhase, phase } from './phases.ts';
import { currentSnapshotRun, isFreshOutcome, type Occasion } from './snapshot.ts';

/** The rehearsal that belongs to the present pre-upgrade backup. */
export interface RehearsalOfUpgrade {
  readonly job: KubeManifest<Job>;
  /** Why no member is replaced; undefined if it has passed, or its differences are accepted. */
  readonly obstacle: CurrentPhase | undefined;
  readonly status: UpgradeRehearsalStatus;
}

interface Upgrade extends Occasion {
  readonly wanted: string;
  readonly members: readonly Member[];
}

/**
 * Milliseconds that the pod of the rehearsal may wait, as for an image. After that, the backup is too old for the
 * upgrade.
 */
const LONGEST_START_MS = 15 * 60_000;

/** The state of the rehearsal; undefined if none is wanted, or a pre-upgrade backup has to be made first. */
export function findUpgradeRehearsal(ctx: ReadContext, upgrade: Upgrade): RehearsalOfUpgrade | undefined {
  const planned = plannedRehearsal(ctx, upgrade);
  if (planned === undefined) return undefined;
  const { job, key, made } = planned;
  const found = { job, status: { job: job.metadata.name, backup: key } };
  const run = runsOf(ctx, 'upgrade-rehearsal').find((each) => hasSameDigest(each.job, job));
  if (run === undefined) return isFreshOutcome(ctx, made) ? { ...found, obstacle: phase('rehearsalDue') } : undefined;
  if (run.outcome === undefined) return { ...found, obstacle: whileRunning(ctx, run) };
  const result = resultIn(run.outcome, key);
  const status = { ...found.status, ...(result && statusOf(result)) };
  const obstacle = result === undefined ? failed(ctx, run.outcome) : unlessAccepted(ctx, status);
  const isOutdated = obstacle === undefined ? isTooOld(ctx, made, run, run.outcome) : hasLaterBackup(upgrade, made);
  return isOutdated ? undefined : { job, obstacle, status };
}

function plannedRehearsal(
  ctx: ReadContext,
  upgrade: Upgrade,
): { readonly job: KubeManifest<Job>; readonly key: string; readonly made: JobOutcome } | undefined {
  const { names, spec } = ctx;
  const { imageBefore, wanted } = upgrade;
  if (!spec.upgrade.rehearse || spec.backup === undefined || isSameRelease(imageBefore, wanted)) return undefined;
  const made = currentSnapshotRun(ctx, spec.backup, upgrade)?.outcome;
  if (made?.report?.backup === undefined) return undefined;
  const { key, bytes } = made.report.backup;
  const input = { ...executorInput(ctx, spec.backup), server: sandboxImage(ctx, leadingImage(upgrade)), bytes };
  const job = {
    metadata: {
      name: names.upgradeRehearsal,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'upgrade-rehearsal'),
    },
    spec: upgradeRehearsalJobSpec(input, keyArgument(key), sandboxImage(ctx, wanted)),
  };
  return { job: withDigest(job, wanted), key, made };
}

/** The image of the leader. In an upgrade that is half done, the leader still has the image from before it. */
function leadingImage({ imageBefore, members }: Upgrade): string {
  return members.find(({ active, image }) => active && !isSameRelease(image, imageBefore))?.image ?? imageBefore;
}

/**
 * The image in which a rehearsal runs the version of `image`. `rehearsal.image` stands in for images that have no `sh`.
 */
function sandboxImage({ spec }: ReadContext, image: string): string {
  const own = spec.backup?.rehearsal?.image;
  const version = versionOf(image);
  return own === undefined || version === undefined ? image : withImageVersion(own, version);
}

function whileRunning({ operator }: ReadContext, run: Run): CurrentPhase {
  const problem = whyStuck(run, operator.now());
  return problem === undefined ? phase('rehearsalRuns') : phase('rehearsalStuck', run.job.metadata.name, problem);
}

/** The result, if both servers were asked about this backup. */
function resultIn({ report, failure }: JobOutcome, key: string): UpgradeRehearsal | undefined {
  const result = report?.upgradeRehearsal;
  const isWhole = failure === undefined || failure.code === 'answers-differ';
  return isWhole && result?.key === key && result.from !== undefined ? result : undefined;
}

function statusOf({ differences, count, digest, leftOut = [] }: UpgradeRehearsal): Partial<UpgradeRehearsalStatus> {
  const remedies = [...new Set(differences.flatMap((each) => describeCause(each) ?? []))];
  return { count, digest, differences: differences.map(describeAnswerDifference), remedies, leftOut: [...leftOut] };
}

function failed({ names: { cluster, namespace } }: ReadContext, outcome: JobOutcome): CurrentPhase {
  const problem = problemOf(outcome);
  const why = problem === undefined ? 'it has no result for this backup' : withoutStop(sentence(problem));
  return phase('rehearsalFailed', `${outcome.job}: ${why}`, command('backUp', { cluster }, namespace));
}

function unlessAccepted({ cluster, names }: ReadContext, status: UpgradeRehearsalStatus): CurrentPhase | undefined {
  if (status.count === 0 || cluster.metadata.annotations?.[ACCEPTED_DIFFERENCES] === status.digest) return undefined;
  const advice = adviceOnDifferences(names.cluster, status);
  return phase('answersDiffer', advice.map((each) => conditionMessage(each, names.namespace)).join('\n'));
}

/** Whether the data may have changed too much since the backup, as while the upgrade waited for something else. */
function isTooOld(ctx: ReadContext, made: JobOutcome, { pod }: Run, rehearsed: JobOutcome): boolean {
  const waited = Date.parse(terminatedOf(pod)?.startedAt ?? '') - made.ended.getTime();
  return !isFreshOutcome(ctx, rehearsed) || waited > LONGEST_START_MS;
}

/**
 * Whether a backup by hand has followed the pre-upgrade backup, which asks for another try. Scheduled backups would
 * repeat the rehearsal without end.
 */
function hasLaterBackup({ runs }: Upgrade, made: JobOutcome): boolean {
  return runs.some(({ outcome }) => outcome?.report?.backup?.kind === 'manual' && outcome.ended > made.ended);
}
