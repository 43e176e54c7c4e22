import { allowedDataMs } from '../../api/data-time.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { sentence, withoutStop } from '../../base/failure.ts';
import type { JobOutcome } from '../../health/job-outcome.ts';
import { clusterNameIn, type JobPurpose, type RestorePhase } from '../../model/restores.ts';
import { AUDIT_READ, AUDIT_TIMEOUT, AUDIT_WAIT, notCheckedNote, PLUGIN_MISSING } from './audit-rows.ts';
import { completedMessage, followUpIn } from './completed-message.ts';
import { whyRefused } from './doubts.ts';
import { verifiedBackup, waivedIn, whyUnfit } from './fit.ts';
import type { RestoreObservation } from './observed.ts';
import { PARTIAL_ENDS, PARTIAL_PLANNED, PARTIAL_UNCHANGED, partialStatus } from './partial-rows.ts';
import { type Row, START_TIMEOUT_MS } from './row.ts';

/** Milliseconds after which a server that was sent a snapshot has surely begun to apply it. */
const APPLY_DELAY_MS = 15_000;
/** Milliseconds to wait for members to come back, with a small backup. */
const SETTLE_TIMEOUT_MS = 30 * 60_000;
/** Milliseconds that users have to unseal servers, or to restart external ones. Backups are paused until then. */
const USER_TIMEOUT_MS = 24 * 60 * 60_000;

/** Transient failures, such as those of a cluster that has just started or of a busy API server. */
const TRANSIENT: ReadonlySet<string> = new Set([
  'server-unreachable',
  'server-sealed',
  'no-leader',
  'server-failed',
  'kubernetes-unreachable',
  'kubernetes-refused',
]);

/** Failures after which it is unknown whether the data was replaced. All others occur before the upload. */
const INCONCLUSIVE: ReadonlySet<string> = new Set([
  'no-report',
  'internal',
  'interrupted',
  'server-failed',
  'restore-unsettled',
]);

const SENDING = 'verifying the backup once more and sending it to the leader';

/** Status messages for the Jobs that run before the data is replaced. */
const PREPARATIONS: Readonly<Partial<Record<JobPurpose, string>>> = {
  check: 'verifying the backup',
  audit: 'reading the audit devices of the backup',
  isolation: 'checking that the members are isolated',
  plan: 'making the plan, and trying it in a sandbox',
  snapshot: 'backing up the current data',
};
const preparing = ({ due = 'restore' }: RestoreObservation): string => PREPARATIONS[due] ?? SENDING;
const always = (): boolean => true;

/** What a restore waits for before it changes anything. */
function obstacleIn({ absence, obstacle, failure }: RestoreObservation): string | undefined {
  const transient = failure && TRANSIENT.has(failure.code) ? sentence(failure) : undefined;
  return absence ?? obstacle ?? transient;
}

const blocked = (seen: RestoreObservation): boolean => obstacleIn(seen) !== undefined;
const reportOf = ({ job }: RestoreObservation): JobOutcome['report'] => job?.outcome?.report;
const causeOf = ({ job }: RestoreObservation): string | undefined =>
  job?.outcome?.failure && sentence(job.outcome.failure);
const during = (what: string, { job }: RestoreObservation): string =>
  job?.problem === undefined ? what : `${what}; Job ${job.name} has not started: ${job.problem}`;

const lostCluster = ({ restore }: RestoreObservation): string =>
  `the OpenBaoCluster ${clusterNameIn(restore)} that this restore was for has been deleted`;

/** Rows that fail or delay a restore before the data is touched. */
const BEFORE_THE_START: readonly Row[] = [
  { when: ({ hasLostCluster }) => hasLostCluster === true, next: 'Failed', message: lostCluster },
  {
    when: (seen) => blocked(seen) && seen.elapsed > START_TIMEOUT_MS,
    next: 'Failed',
    message: (seen) => `could not start within an hour: ${obstacleIn(seen) ?? ''}`,
  },
  { when: ({ absence }) => absence !== undefined, next: 'Pending', message: ({ absence = '' }) => absence },
  {
    when: blocked,
    message: (seen) => obstacleIn(seen) ?? '',
    keep: ({ needsUser }) => (needsUser ? { waitingForUser: true } : {}),
  },
  {
    when: ({ failure }) => failure !== undefined,
    next: 'Failed',
    message: ({ failure }) => (failure ? sentence(failure) : ''),
  },
];

const isLost = ({ job }: RestoreObservation): boolean => job !== undefined && job.job === undefined;
const isDeleted = ({ restore }: RestoreObservation): boolean => restore.metadata.deletionTimestamp !== undefined;
const isRunning = (seen: RestoreObservation): boolean => !isLost(seen) && seen.job?.outcome === undefined;
const isRestarting = ({ restart, kept }: RestoreObservation): boolean => restart !== undefined && kept === undefined;
const restarting = ({ restart, kept }: RestoreObservation): string | undefined =>
  kept ?? (restart && `${restart.pod} is restarting`);

/** Rows that apply until the restore Job has ended. */
const UNTIL_THE_RUN_ENDS: readonly Row[] = [
  {
    when: ({ hasLostCluster }) => hasLostCluster === true,
    next: 'Unknown',
    message: (seen) => `${lostCluster(seen)}. The restore had started: volumes that were kept may have either data`,
  },
  {
    when: ({ absence, elapsed }) => absence !== undefined && elapsed > START_TIMEOUT_MS,
    next: 'Unknown',
    message: ({ absence = '' }) => `the restore had started, and its result cannot be checked: ${absence}`,
  },
  { when: ({ absence }) => absence !== undefined, message: ({ absence = '' }) => absence },
  {
    when: (seen) => isLost(seen) && seen.job?.isActive === true,
    next: 'Restoring',
    message: ({ job }) => `Job ${job?.name ?? ''} was deleted; waiting for its pod to stop`,
  },
  {
    when: (seen) => isRunning(seen) && isDeleted(seen),
    act: 'cancel',
    next: 'Restoring',
    message: () => 'the OpenBaoRestore was deleted; waiting for its pod to stop',
  },
  {
    when: (seen) => isRunning(seen) && seen.job?.job?.spec?.suspend === true,
    act: 'release',
    next: 'Restoring',
    message: () => SENDING,
  },
  {
    when: (seen) => isRunning(seen) && seen.job?.gated !== undefined,
    act: 'permit',
    next: 'Restoring',
    message: () => SENDING,
  },
  // The Job waits for every member to be unsealed.
  {
    when: (seen) => isRunning(seen) && isRestarting(seen),
    act: 'restart',
    next: 'Restoring',
    message: (seen) => `waiting for every member to be unsealed; ${restarting(seen) ?? ''}`,
  },
  { when: isRunning, next: 'Restoring', message: (seen) => during(SENDING, seen) },
  ...PARTIAL_UNCHANGED,
  {
    when: ({ job }) => job?.outcome?.failure !== undefined && !INCONCLUSIVE.has(job.outcome.failure.code),
    next: 'Failed',
    message: (seen) => causeOf(seen) ?? '',
  },
];

/** Whether the restore Job has ended, so that the result has to be read from the members. */
export function isOver(seen: RestoreObservation): boolean {
  return !UNTIL_THE_RUN_ENDS.some(({ when }) => when(seen));
}

const maySettle = ({ restore, elapsed }: RestoreObservation): boolean =>
  elapsed <= SETTLE_TIMEOUT_MS + allowedDataMs(restore.status?.bytes, 'restore');
const backupOf = ({ restore }: RestoreObservation): string => restore.status?.key ?? 'the backup';
const doubtIn = (seen: RestoreObservation): string | undefined =>
  isLost(seen) ? `Job ${seen.job?.name ?? ''} was deleted` : causeOf(seen);

/** What to do if the current data could not be backed up, as the continuation of a message. */
function wayPastBackup({ wanted, job }: RestoreObservation): string {
  const secret = wanted?.tokenSecretRef?.name;
  if (secret !== undefined && job?.outcome?.failure?.code === 'login-refused')
    return `. That token is from the Secret ${secret}: put a valid one there, and restore again`;
  return wanted?.partial ? '' : '. To restore without that backup, set preRestoreSnapshot to false';
}

/**
 * The state machine of a restore: for each phase, its acts, transitions and messages. If an act returns new
 * observations, the table is evaluated again. The final phases are listed in `ENDS`.
 */
export const PHASES: Readonly<Record<'Pending' | 'Preparing' | 'Restoring' | 'Settling', readonly Row[]>> = {
  // Waits for the cluster.
  Pending: [
    AUDIT_TIMEOUT,
    AUDIT_WAIT,
    ...BEFORE_THE_START,
    { when: always, next: 'Preparing', message: () => 'waiting for backups to be paused' },
  ],

  // Verifies the backup, and backs up the current data. The data is not touched.
  Preparing: [
    ...BEFORE_THE_START,
    AUDIT_WAIT,
    PLUGIN_MISSING,
    AUDIT_READ,
    {
      when: ({ due, job }) => due !== undefined && due !== 'restore' && job?.job === undefined,
      act: 'run',
      message: preparing,
    },
    {
      when: ({ due, job }) => due !== undefined && due !== 'restore' && job?.outcome === undefined,
      message: (seen) => during(preparing(seen), seen),
    },
    {
      when: (seen) => seen.due === 'check' && reportOf(seen)?.verified === undefined,
      next: 'Failed',
      message: (seen) => causeOf(seen) ?? 'the report of the verification was lost',
      keep: (seen) => ({ refusal: whyRefused(seen) }),
    },
    {
      when: (seen) => seen.due === 'check' && whyUnfit(seen) !== undefined,
      next: 'Failed',
      message: (seen) => whyUnfit(seen) ?? '',
      keep: (seen) => ({ ...verifiedBackup(seen), failureCode: 'restore-refused' }),
    },
    {
      when: (seen) => seen.due === 'check' && whyRefused(seen) !== undefined,
      next: 'Failed',
      message: (seen) => whyRefused(seen)?.cause ?? '',
      keep: (seen) => ({ failureCode: 'config', refusal: whyRefused(seen) }),
    },
    {
      when: ({ due }) => due === 'check',
      message: (seen) => `${reportOf(seen)?.verified?.key ?? ''} is verified${waivedIn(seen)}`,
      keep: verifiedBackup,
    },
    ...PARTIAL_PLANNED,
    {
      when: ({ due }) => due === 'isolation',
      next: 'Failed',
      message: (seen) => causeOf(seen) ?? 'the report on the network was lost',
    },
    {
      when: (seen) => seen.due === 'snapshot' && reportOf(seen)?.backup === undefined,
      next: 'Failed',
      message: (seen) =>
        'the current data could not be backed up: ' +
        withoutStop(causeOf(seen) ?? 'the report of the backup was lost') +
        wayPastBackup(seen),
    },
    {
      when: ({ due }) => due === 'snapshot',
      message: (seen) => `the current data is backed up as ${reportOf(seen)?.backup?.key ?? ''}`,
      keep: (seen) => ({ snapshot: reportOf(seen)?.backup?.key }),
    },
    { when: ({ created }) => created === undefined, act: 'create', message: () => SENDING },
    { when: always, next: 'Restoring', message: () => SENDING, keep: ({ created }) => ({ job: created }) },
  ],

  // One Job replaces the data, once.
  Restoring: [
    ...UNTIL_THE_RUN_ENDS,
    {
      when: always,
      next: 'Settling',
      message: () => 'waiting for all members to serve the restored data',
      keep: (seen) => ({ keys: reportOf(seen)?.keys, ...partialStatus(seen) }),
    },
  ],

  // Members come back and restart one by one. Some wait for the user.
  Settling: [
    ...UNTIL_THE_RUN_ENDS,
    {
      when: (seen) => seen.userTask !== undefined && isDeleted(seen),
      next: 'Unknown',
      message: ({ userTask = '' }) => `the OpenBaoRestore was deleted, and the restore is not complete: ${userTask}`,
    },
    {
      when: ({ userTask, elapsed }) => userTask !== undefined && elapsed <= USER_TIMEOUT_MS,
      message: ({ userTask = '' }) => userTask,
      keep: ({ isTaskUnknown }) => (isTaskUnknown ? {} : { waitingForUser: true }),
    },
    {
      when: ({ failure, elapsed }) => failure !== undefined && elapsed <= APPLY_DELAY_MS,
      message: ({ failure }) => failure?.message ?? '',
    },
    {
      when: ({ failure }) => failure?.code === 'restore-dropped',
      next: 'Failed',
      message: (seen) => doubtIn(seen) ?? seen.failure?.message ?? '',
    },
    {
      when: (seen) => seen.failure !== undefined && !maySettle(seen),
      next: 'Unknown',
      message: (seen) =>
        [
          seen.failure && sentence(seen.failure),
          notCheckedNote(seen.restore.status?.audit),
          ...followUpIn(seen).map(withoutStop),
        ]
          .filter(Boolean)
          .join('; '),
    },
    {
      when: (seen) => seen.starting !== undefined && maySettle(seen),
      message: ({ starting = '' }) => `${starting} is restarting`,
    },
    {
      when: (seen) => seen.failure !== undefined && isRestarting(seen),
      act: 'restart',
      message: (seen) => `${seen.failure?.message ?? ''}; ${restarting(seen) ?? ''}`,
    },
    {
      when: ({ failure }) => failure !== undefined,
      message: ({ failure, kept, restore }) =>
        [failure?.message, kept, notCheckedNote(restore.status?.audit)].filter((part) => part !== undefined).join('; '),
    },
    { when: isRestarting, act: 'restart', message: (seen) => restarting(seen) ?? '' },
    // Later the cluster's own reconcile replaces that member. Backups are paused until the restore ends.
    {
      when: (seen) => seen.kept !== undefined && maySettle(seen),
      message: ({ kept = '' }) => kept,
    },
    // Nothing restarts that member later, and it may still serve the old data.
    { when: ({ lacksSealKey }) => lacksSealKey === true, next: 'Unknown', message: ({ kept = '' }) => kept },
    {
      when: ({ hasAccess }) => hasAccess === undefined,
      act: 'log in',
      message: () => 'all members serve; the operator is logging in',
    },
    ...PARTIAL_ENDS,
    {
      when: (seen) => seen.isVerified === true || reportOf(seen)?.restored?.proven === true,
      next: 'Completed',
      message: completedMessage,
    },
    {
      when: always,
      next: 'Unknown',
      message: (seen) =>
        [doubtIn(seen), `could not confirm whether ${backupOf(seen)} was restored`, ...followUpIn(seen)]
          .filter(Boolean)
          .map(withoutStop)
          .join('. ') +
        '. The cluster is serving. Read a secret that was changed after the backup: ' +
        'if it still has the newer value, create a new OpenBaoRestore',
    },
  ],
};

/** The phase of a restore that has not ended. */
export function phaseOf({ status }: Pick<OpenBaoRestore, 'status'>): keyof typeof PHASES {
  const phase: RestorePhase = status?.phase ?? 'Pending';
  return phase in PHASES ? (phase as keyof typeof PHASES) : 'Pending';
}
