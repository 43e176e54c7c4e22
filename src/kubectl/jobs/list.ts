import * as z from 'zod';
import { commandForUser } from '../../advice/actions.ts';
import { type BackupRow, backupRowSchema } from '../../api/backup-rows.ts';
import type { Choice } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedResult } from '../../api/report.ts';
import { findById, isShortId } from '../../archive/short-id.ts';
import { Failure } from '../../base/failure.ts';
import { warning, words } from '../../base/words.ts';
import { executorIn } from '../../health/job-failure.ts';
import { type CronJob, Job } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { jobFromCronJob } from '../../model/job-from-cron-job.ts';
import { namesOf } from '../../model/names.ts';
import type { Access, ReadOnlyClient } from '../connection/access.ts';
import type { LatestAnswer, SelectionFlags } from '../state/choose-backup.ts';
import { findBackupCronJob } from '../state/cron-jobs.ts';
import { stampOf, withCommand } from './ad-hoc-job.ts';
import { runForReport } from './check.ts';
import { type CopyFlag, withCopy } from './use-copy.ts';
import { type CommandProgress, jobFailure } from './wait-for-job.ts';

/** The listing's deadline. */
const DEADLINE_SECONDS = 300;

/** The JSON output of `list`. It has candidates while a restore of `latest` is refused. */
export interface BackupList extends Choice {
  /** Oldest first. */
  readonly backups: readonly BackupRow[];
  readonly notes: readonly string[];
}

/** A Job that runs `backup-executor list` with the settings of backups. */
export function listJob(cronJob: Stored<CronJob>, cluster: string, flags: readonly string[] = []): KubeManifest<Job> {
  return asListing(jobFromCronJob(cronJob, cluster), cluster, flags);
}

function asListing(job: KubeManifest<Job>, cluster: string, flags: readonly string[]): KubeManifest<Job> {
  const name = `${cluster}-list-${stampOf(new Date())}`;
  return withCommand({ ...job, metadata: { ...job.metadata, name } }, DEADLINE_SECONDS, {
    // `--quiet` leaves out the manifests, so that a long history fits the log.
    args: ['list', '--output=json', '--quiet', ...flags],
  });
}

/**
 * Lists the bucket in a temporary Job.
 * @throws {Failure} that of the executor
 */
export async function listBackups(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  progress: CommandProgress & CopyFlag,
  flags: readonly string[] = [],
): Promise<BackupList> {
  const report = await runListing(access, cluster, progress, flags);
  const { candidates, moreCandidates } = report?.verdict ?? {};
  return { ...readList(report), candidates, moreCandidates };
}

/** Like {@link listBackups}, but resolves with the executor's whole report. */
export async function runListing(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  progress: CommandProgress & CopyFlag,
  flags: readonly string[] = [],
): Promise<ReportedResult | undefined> {
  const { name } = cluster.metadata;
  const source = await readSourceJob(access, cluster);
  const job = source
    ? asListing(source.job, name, [
        ...source.flags.filter((flag) => flags.length === 0 || !flag.startsWith('--as-of')),
        ...flags,
      ])
    : listJob(await findBackupCronJob(access, cluster), name, flags);
  // The search may read another store than the first.
  const isAsGiven = source !== undefined && progress.copy === undefined;
  return reportOfListing(access, isAsGiven ? job : withCopy(job, cluster, progress), progress);
}

async function reportOfListing(
  access: Access,
  job: KubeManifest<Job>,
  progress: CommandProgress,
): Promise<ReportedResult | undefined> {
  const outcome = await runForReport(access, job, progress);
  const failure = jobFailure(outcome);
  if (failure !== undefined) throw failure;
  return outcome.report;
}

/**
 * Asks the executor which backup is the latest of a source, in a temporary Job. If that Job cannot run or fails, this
 * logs a warning and returns nothing, since a restore needs no right to create Jobs.
 */
export async function askForLatest(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { before, asOf, copy }: SelectionFlags,
  progress: CommandProgress,
): Promise<LatestAnswer> {
  const flags = Object.entries({ before, 'as-of': asOf }).flatMap(([name, time]) => (time ? `--${name}=${time}` : []));
  try {
    // The search Job of `spec.initFrom` will not do: it may read another folder than a restore does.
    const job = listJob(await findBackupCronJob(access, cluster), cluster.metadata.name, flags);
    const report = await reportOfListing(access, withCopy(job, cluster, { copy }), progress);
    return { verdict: report?.verdict, rows: parseList(report)?.rows };
  } catch (error) {
    if (!(error instanceof Failure) || progress.signal.aborted) throw error;
    progress.log(warning(`cannot list the backups to name the one that is restored: ${error.message}`));
    return {};
  }
}

/**
 * The list of the present bucket, with a note if it lacks the latest backup of the status. Retention deletes only older
 * ones.
 */
export function withMissingLatest(list: BackupList, { status }: Pick<OpenBaoCluster, 'status'>): BackupList {
  const latest = status?.backup?.lastSuccess?.key;
  if (latest === undefined || list.backups.some(({ key }) => key >= latest)) return list;
  const note =
    `${latest} is the latest backup in the status, but is not in the bucket. ` +
    'The command doctor corrects the status';
  return { ...list, notes: [...list.notes, note] };
}

const listSchema = z.object({ rows: z.array(backupRowSchema), notes: z.array(z.string()).default([]) });

function parseList(report: ReportedResult | undefined): z.output<typeof listSchema> | undefined {
  return report?.cut === true ? undefined : listSchema.safeParse(report).data;
}

/**
 * The list in a report.
 * @throws {Failure} `config` unless the report is complete
 */
export function readList(report: ReportedResult | undefined): BackupList {
  const list = parseList(report);
  if (list !== undefined) return { backups: list.rows, notes: list.notes };
  throw new Failure('config', 'the list of backups could not be read from the log of its Job', {
    hint: 'Check that you may get pods/log in this namespace.',
  });
}

/**
 * The name that a short ID stands for; any other text as it is. The status has too few backups to show that an ID is
 * unique.
 * @throws {Failure} `object-missing`; `config` with the candidates if several have the ID
 */
export async function resolveBackupName(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { keyOrId, flags = [] }: { readonly keyOrId: string; readonly flags?: readonly string[] },
  progress: CommandProgress & CopyFlag,
): Promise<string> {
  if (!isShortId(keyOrId)) return keyOrId;
  const { backups } = await listBackups(access, cluster, progress, flags);
  const found = findById(
    keyOrId,
    backups.map(({ key }) => key),
  );
  if (found !== undefined) return found;
  throw new Failure('object-missing', `no backup of ${cluster.metadata.name} has the ID ${keyOrId}`, {
    hint: words`To see the backups and their IDs: ${commandForUser('listBackups', { cluster: cluster.metadata.name })}`,
  });
}

/** What Kubernetes adds to a Job to find its pods. */
const OF_ONE_JOB = /(^|\/)(controller-uid|job-name)$/;

/** A Job to start from, and the flags that select its folder. */
interface SourceJob {
  readonly job: KubeManifest<Job>;
  readonly flags: readonly string[];
}

/**
 * Reads the operator's search Job while a cluster waits for `spec.initFrom`. The cluster then has no CronJob, and only
 * that Job knows how to read the backups.
 */
async function readSourceJob(
  { client }: Pick<Access<ReadOnlyClient>, 'client'>,
  cluster: Stored<OpenBaoCluster>,
): Promise<SourceJob | undefined> {
  const { namespace, search: name } = namesOf(cluster);
  const waits = cluster.status?.conditions?.some(({ type, status }) => type === 'Initialized' && status === 'False');
  const { metadata, spec } = (waits && (await client.get(Job, { namespace, name }))) || {};
  if (spec === undefined) return undefined;
  const own = (labels: Readonly<Record<string, string>> = {}): Record<string, string> =>
    Object.fromEntries(Object.entries(labels).filter(([label]) => !OF_ONE_JOB.test(label)));
  const template = {
    ...spec.template,
    metadata: { ...spec.template.metadata, labels: own(spec.template.metadata?.labels) },
  };
  return {
    job: {
      metadata: { namespace, name, labels: own(metadata?.labels) },
      spec: { ...spec, selector: undefined, template },
    },
    flags: (executorIn({ spec })?.args ?? []).filter((flag) => /^--(namespace|cluster|as-of)=/.test(flag)),
  };
}
