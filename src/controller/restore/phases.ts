import type { OpenBaoRestore, RestoreSpec, RestoreStatus } from '../../api/restore.ts';
import { sentence, type Failure } from '../../base/failure.ts';
import type { Job } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { Outcome } from '../../model/backup/job-outcome.ts';
import type { Member } from '../../model/members.ts';
import { ENDS, type Phase } from '../../model/restores.ts';
import { adminTokenHint } from '../openbao/admin-token.ts';
import { failedMessage, withoutStop } from './failed-message.ts';
import { whyKeyIsMissing } from './seal-key.ts';

/** What a Job of a restore is for; its name ends so. */
export type Purpose = 'check' | 'isolation' | 'snapshot' | 'restore';

/** A Job of a restore as it is now. */
export interface ObservedJob {
  readonly name: string;
  /** Undefined before it was created, and after it was deleted. */
  readonly job?: Stored<Job> | undefined;
  /** How it ended; undefined while it runs. */
  readonly outcome?: Outcome | undefined;
  /** Why its pod cannot start. */
  readonly problem?: string | undefined;
  /** Whether a pod of it may still do something. */
  readonly isActive: boolean;
}

/** What is known of a restore when its next step is chosen. Each phase needs only some of it. */
export interface Observed {
  readonly restore: Stored<OpenBaoRestore>;
  /** Milliseconds since it came to its phase. */
  readonly elapsed: number;
  /** Why there is no cluster to work with. */
  readonly absence?: string | undefined;
  readonly cluster?: string;
  readonly wanted?: RestoreSpec;
  /** What has to end first. */
  readonly obstacle?: string | undefined;
  /** What went wrong in this step. */
  readonly failure?: Failure | undefined;
  /** The Job that is due. */
  readonly due?: Purpose;
  readonly job?: ObservedJob;
  /** IDs of the seal keys of the cluster; undefined where they are kept elsewhere. */
  readonly sealKeyIds?: readonly string[] | undefined;
  /** The Job that will replace the data, once it was created. */
  readonly created?: RestoreStatus['job'];
  /** Whether the marks of the old data are gone. */
  readonly isVerified?: boolean;
  /** A member that has to restart before the restore is complete. */
  readonly restart?: Member | undefined;
  /** Why that member cannot restart. */
  readonly kept?: string | undefined;
  /** Whether the cause is a missing or wrong seal key. */
  readonly lacksSealKey?: boolean;
  /** What users have to do before all servers serve the restored data, with the command. */
  readonly userTask?: string | undefined;
  /** Whether the operator can log in to the restored data; true where it has no login. */
  readonly hasAccess?: boolean;
}

/**
 * What can be done in a step:
 * - `run`: create the Job that verifies the backup, that tries whether members are isolated, or that backs up the current data
 * - `create`: create the Job that replaces the data, suspended
 * - `release`: let that Job run
 * - `cancel`: delete it
 * - `restart`: delete the pod of a member, unless it may hold the only copy of the data
 * - `log in`: check that the operator can log in, and repair its login if it cannot
 */
export type Act = 'run' | 'create' | 'release' | 'cancel' | 'restart' | 'log in';

/** One row of the table: the first of its phase whose condition holds decides. */
interface Row {
  readonly when: (seen: Observed) => boolean;
  readonly act?: Act;
  /** The phase that follows; the same one when left out. */
  readonly next?: Phase;
  /** What the user is told. For `Failed` it is the cause alone. */
  readonly tell: (seen: Observed) => string;
  /** What the status keeps of this step. */
  readonly keep?: (seen: Observed) => Pick<RestoreStatus, 'key' | 'snapshot' | 'job'>;
}

/** Milliseconds that a restore waits for its cluster, or for OpenBao: one that begins a day later would be a surprise. */
const START_TIMEOUT = 60 * 60_000;
/** Milliseconds after which a server that was sent a snapshot has surely begun to apply it. */
const APPLY_DELAY = 15_000;
/** Milliseconds after which members that do not come back need people. */
export const SETTLE_TIMEOUT = 30 * 60_000;
/** Milliseconds that users have to unseal servers, or to restart external ones. Backups are paused until then. */
const USER_TIMEOUT = 24 * 60 * 60_000;
/** Milliseconds after which to check again what is not watched. */
const POLL_INTERVAL = 2_000;

/** Failures that a cluster which has just started, or an API server that is busy, recovers from. */
const MAY_PASS: ReadonlySet<string> = new Set([
  'server-unreachable',
  'server-sealed',
  'no-leader',
  'server-failed',
  'kubernetes-unreachable',
  'kubernetes-refused',
]);

/** Failures of the run that replaces the data which do not tell whether it did. All others come up before that. */
const DOUBTFUL: ReadonlySet<string> = new Set([
  'no-report',
  'internal',
  'interrupted',
  'server-failed',
  'restore-unsettled',
]);

const SENDING = 'verifying the backup once more and sending it to the leader';

/** What the Jobs do that run before the data is replaced. */
const PREPARATIONS: Readonly<Record<Purpose, string>> = {
  check: 'verifying the backup',
  isolation: 'checking that the members are isolated',
  snapshot: 'backing up the current data',
  restore: SENDING,
};
const preparing = ({ due = 'restore' }: Observed): string => PREPARATIONS[due];
const always = (): boolean => true;

/** What a restore waits for before it changes anything. */
function obstacleIn({ absence, obstacle, failure }: Observed): string | undefined {
  const passing = failure && MAY_PASS.has(failure.code) ? sentence(failure) : undefined;
  return absence ?? obstacle ?? passing;
}

const blocked = (seen: Observed): boolean => obstacleIn(seen) !== undefined;
const reportOf = ({ job }: Observed): Outcome['report'] => job?.outcome?.report;
const causeOf = ({ job }: Observed): string | undefined =>
  job?.outcome?.failure && sentence(job.outcome.failure);
const during = (what: string, { job }: Observed): string =>
  job?.problem === undefined ? what : `${what}; Job ${job.name} has not started: ${job.problem}`;

/** What may end a restore, or keep it waiting, before the data is touched. */
const BEFORE_THE_START: readonly Row[] = [
  {
    when: (seen) => blocked(seen) && seen.elapsed > START_TIMEOUT,
    next: 'Failed',
    tell: (seen) => `could not start within an hour: ${obstacleIn(seen) ?? ''}`,
  },
  { when: ({ absence }) => absence !== undefined, next: 'Pending', tell: ({ absence = '' }) => absence },
  { when: blocked, tell: (seen) => obstacleIn(seen) ?? '' },
  {
    when: ({ failure }) => failure !== undefined,
    next: 'Failed',
    tell: ({ failure }) => (failure ? sentence(failure) : ''),
  },
];

const isLost = ({ job }: Observed): boolean => job !== undefined && job.job === undefined;
const isDeleted = ({ restore }: Observed): boolean => restore.metadata.deletionTimestamp !== undefined;
const isRunning = (seen: Observed): boolean => !isLost(seen) && seen.job?.outcome === undefined;

/** What holds until the run has ended that replaces the data. */
const UNTIL_THE_RUN_ENDS: readonly Row[] = [
  {
    when: ({ absence, elapsed }) => absence !== undefined && elapsed > START_TIMEOUT,
    next: 'Unknown',
    tell: ({ absence = '' }) => `the restore had started, and its result cannot be checked: ${absence}`,
  },
  { when: ({ absence }) => absence !== undefined, tell: ({ absence = '' }) => absence },
  {
    when: (seen) => isLost(seen) && seen.job?.isActive === true,
    next: 'Restoring',
    tell: ({ job }) => `Job ${job?.name ?? ''} was deleted; waiting for its pod to stop`,
  },
  {
    when: (seen) => isRunning(seen) && isDeleted(seen),
    act: 'cancel',
    next: 'Restoring',
    tell: () => 'the OpenBaoRestore was deleted; waiting for its pod to stop',
  },
  {
    when: (seen) => isRunning(seen) && seen.job?.job?.spec?.suspend === true,
    act: 'release',
    next: 'Restoring',
    tell: () => SENDING,
  },
  { when: isRunning, next: 'Restoring', tell: (seen) => during(SENDING, seen) },
  {
    when: ({ job }) => job?.outcome?.failure !== undefined && !DOUBTFUL.has(job.outcome.failure.code),
    next: 'Failed',
    tell: (seen) => causeOf(seen) ?? '',
  },
];

/** Whether the run that replaces the data is over, and only the members can tell whether it did. */
export function isOver(seen: Observed): boolean {
  return !UNTIL_THE_RUN_ENDS.some(({ when }) => when(seen));
}

const backupOf = ({ restore }: Observed): string => restore.status?.key ?? 'the backup';
const doubtIn = (seen: Observed): string | undefined =>
  isLost(seen) ? `Job ${seen.job?.name ?? ''} was deleted` : causeOf(seen);
const isRestarting = ({ restart, kept }: Observed): boolean => restart !== undefined && kept === undefined;
const restarting = ({ restart, kept }: Observed): string | undefined =>
  kept ?? (restart && `${restart.pod} is restarting`);

/**
 * All phases of a restore that is not over, with what is done in each, what leads to the next, and what the user is told. An act
 * that finds something out has the table asked again. All ends are listed in `ENDS`.
 */
export const PHASES: Readonly<Record<'Pending' | 'Preparing' | 'Restoring' | 'Settling', readonly Row[]>> = {
  // Waits for the cluster.
  Pending: [
    ...BEFORE_THE_START,
    { when: always, next: 'Preparing', tell: () => 'waiting for backups to be paused' },
  ],

  // Verifies the backup, and backs up the current data. The data is not touched.
  Preparing: [
    ...BEFORE_THE_START,
    {
      when: ({ due, job }) => due !== undefined && due !== 'restore' && job?.job === undefined,
      act: 'run',
      tell: preparing,
    },
    {
      when: ({ due, job }) => due !== undefined && due !== 'restore' && job?.outcome === undefined,
      tell: (seen) => during(preparing(seen), seen),
    },
    {
      when: (seen) => seen.due === 'check' && reportOf(seen)?.verified === undefined,
      next: 'Failed',
      tell: (seen) => causeOf(seen) ?? 'the report of the verification was lost',
    },
    {
      when: (seen) => seen.due === 'check' && foreignKeyIn(seen) !== undefined,
      next: 'Failed',
      tell: (seen) => foreignKeyIn(seen) ?? '',
      keep: (seen) => ({ key: reportOf(seen)?.verified?.key }),
    },
    {
      when: ({ due }) => due === 'check',
      tell: (seen) => `${reportOf(seen)?.verified?.key ?? ''} is verified`,
      keep: (seen) => ({ key: reportOf(seen)?.verified?.key }),
    },
    {
      when: ({ due }) => due === 'isolation',
      next: 'Failed',
      tell: (seen) => causeOf(seen) ?? 'the report on the network was lost',
    },
    {
      when: (seen) => seen.due === 'snapshot' && reportOf(seen)?.backup === undefined,
      next: 'Failed',
      tell: (seen) =>
        `the current data could not be backed up: ${withoutStop(causeOf(seen) ?? 'the report of the backup was lost')}. ` +
        'To restore without that backup, set preRestoreSnapshot to false',
    },
    {
      when: ({ due }) => due === 'snapshot',
      tell: (seen) => `the current data is backed up as ${reportOf(seen)?.backup?.key ?? ''}`,
      keep: (seen) => ({ snapshot: reportOf(seen)?.backup?.key }),
    },
    { when: ({ created }) => created === undefined, act: 'create', tell: () => SENDING },
    { when: always, next: 'Restoring', tell: () => SENDING, keep: ({ created }) => ({ job: created }) },
  ],

  // One Job replaces the data, once.
  Restoring: [
    ...UNTIL_THE_RUN_ENDS,
    { when: always, next: 'Settling', tell: () => 'waiting for all members to serve the restored data' },
  ],

  // Members come back. Those that seal themselves, or answer with the old data, restart. Some wait for users.
  Settling: [
    ...UNTIL_THE_RUN_ENDS,
    {
      when: (seen) => seen.userTask !== undefined && isDeleted(seen),
      next: 'Unknown',
      tell: ({ userTask = '' }) =>
        `the OpenBaoRestore was deleted, and the restore is not complete: ${userTask}`,
    },
    {
      when: ({ userTask, elapsed }) => userTask !== undefined && elapsed <= USER_TIMEOUT,
      tell: ({ userTask = '' }) => userTask,
    },
    {
      when: ({ failure, elapsed }) => failure !== undefined && elapsed <= APPLY_DELAY,
      tell: ({ failure }) => failure?.message ?? '',
    },
    {
      when: ({ failure }) => failure?.code === 'restore-dropped',
      next: 'Failed',
      tell: (seen) => doubtIn(seen) ?? seen.failure?.message ?? '',
    },
    {
      when: ({ failure, elapsed }) => failure !== undefined && elapsed > SETTLE_TIMEOUT,
      next: 'Unknown',
      tell: ({ failure }) => (failure ? sentence(failure) : ''),
    },
    {
      when: (seen) => seen.failure !== undefined && isRestarting(seen),
      act: 'restart',
      tell: (seen) => `${seen.failure?.message ?? ''}; ${restarting(seen) ?? ''}`,
    },
    {
      when: ({ failure }) => failure !== undefined,
      tell: ({ failure, kept }) => [failure?.message, kept].filter((part) => part !== undefined).join('; '),
    },
    { when: isRestarting, act: 'restart', tell: (seen) => restarting(seen) ?? '' },
    // Later the cluster's own reconcile replaces that member. Backups are paused until the restore ends.
    {
      when: ({ kept, elapsed }) => kept !== undefined && elapsed <= SETTLE_TIMEOUT,
      tell: ({ kept = '' }) => kept,
    },
    // Nothing restarts that member later, and it still serves the old data.
    { when: ({ lacksSealKey }) => lacksSealKey === true, next: 'Unknown', tell: ({ kept = '' }) => kept },
    {
      when: ({ hasAccess }) => hasAccess === undefined,
      act: 'log in',
      tell: () => 'all members serve; the operator is logging in',
    },
    {
      when: (seen) => seen.isVerified === true || reportOf(seen)?.restored?.proven === true,
      next: 'Completed',
      tell: (seen) =>
        `restored ${backupOf(seen)}. Log in again: users, policies and tokens are now the ones from the backup` +
        (seen.hasAccess === false ? noAccess(seen) : ''),
    },
    {
      when: always,
      next: 'Unknown',
      tell: (seen) =>
        [doubtIn(seen), `could not confirm whether ${backupOf(seen)} was restored`]
          .filter(Boolean)
          .map(withoutStop)
          .join('. ') +
        '. The cluster is serving. Read a secret that was changed after the backup: if it still has the newer value, create a new OpenBaoRestore',
    },
  ],
};

const noAccess = ({ restore, cluster = '' }: Observed): string =>
  `. The operator can no longer log in. ${adminTokenHint({ namespace: restore.metadata.namespace, cluster })}`;

function foreignKeyIn(seen: Observed): string | undefined {
  const { wanted, sealKeyIds, cluster = '' } = seen;
  const verified = reportOf(seen)?.verified;
  return whyKeyIsMissing({ verified, sealKeyIds, cluster, isForced: wanted?.force === true });
}

/** What a step leads to: how far the restore is then, and what is new in its status. */
export interface RestoreProgress extends Omit<RestoreStatus, 'conditions' | 'observedGeneration' | 'phase'> {
  readonly phase: Phase;
  readonly message: string;
  /** Milliseconds after which to reconcile again although nothing changed. */
  readonly requeueAfter?: number;
}

/** The next step of a restore: what to do, if anything, and what comes of it. */
export interface Step {
  readonly act?: Act | undefined;
  readonly progress: RestoreProgress;
}

/** Chooses the next step of a restore that has not ended. */
export function decide(seen: Observed): Step {
  const before = phaseOf(seen.restore);
  const row = PHASES[before].find(({ when }) => when(seen));
  if (row === undefined) throw new Error(`no step for phase ${before}`);
  const { act, next: phase = before, tell, keep } = row;
  const message = phase === 'Failed' ? failedMessage(tell(seen), seen.restore, damageIn(seen)) : tell(seen);
  const poll = ENDS.has(phase) ? {} : { requeueAfter: POLL_INTERVAL };
  return { act, progress: { phase, message, ...keep?.(seen), ...poll } };
}

/** The phase of a restore that has not ended. */
export function phaseOf({ status }: Pick<OpenBaoRestore, 'status'>): keyof typeof PHASES {
  const { phase = 'Pending' } = status ?? {};
  return phase in PHASES ? (phase as keyof typeof PHASES) : 'Pending';
}

/** Whether the Job that read the stored backup found it damaged. */
function damageIn({ due, job }: Observed): boolean {
  return due !== 'snapshot' && job?.outcome?.failure?.code === 'snapshot-unproven';
}
