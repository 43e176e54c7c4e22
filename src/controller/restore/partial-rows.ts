/** The rows of `phases.ts` that only a partial restore has. Its Job alone knows the result. */
import { command } from '../../advice/actions.ts';
import { describeReplacedEntities, describeWindow, type PartialResult } from '../../api/partial-restore.ts';
import type { RestoreStatus } from '../../api/restore.ts';
import { describeDiscarded } from '../../archive/describe-discarded.ts';
import { sentence, withoutStop } from '../../base/failure.ts';
import { followUpIn } from './completed-message.ts';
import type { RestoreObservation } from './observed.ts';
import type { Row } from './row.ts';

const resultIn = ({ job }: RestoreObservation): PartialResult | undefined => job?.outcome?.report?.partial;
const keyOf = ({ restore }: RestoreObservation): string => restore.status?.key ?? 'the backup';
const isPartial = ({ wanted }: RestoreObservation): boolean => wanted?.partial !== undefined;

function whyFailed(seen: RestoreObservation): string {
  const { name = '', outcome } = seen.job ?? {};
  if (outcome?.failure === undefined) return `Job ${name} has left no report`;
  return `${withoutStop(sentence(outcome.failure))}. The log of Job ${name} has more`;
}

/** What the status keeps of the report; nothing for a whole restore. */
export function partialStatus(seen: RestoreObservation): Pick<RestoreStatus, 'partial'> {
  const { summary, discarded, window } = resultIn(seen) ?? {};
  return isPartial(seen) ? { partial: { ...seen.restore.status?.partial, summary, discarded, window } } : {};
}

/** What a run has discarded and what it has left alone, in sentences. */
function describeResets(seen: RestoreObservation): string {
  const {
    discarded,
    replacedEntities,
    backAlready,
    preRestoreBackup = seen.restore.status?.snapshot,
  } = resultIn(seen) ?? {};
  const said = [
    discarded && preRestoreBackup && describeDiscarded(discarded, preRestoreBackup),
    replacedEntities && describeReplacedEntities(replacedEntities),
    backAlready &&
      `Back already from this backup, and left alone: ${backAlready}. spec.partial.reset would reset that.`,
  ];
  return said.filter(Boolean).join(' ');
}

const inSentences = (...said: readonly (string | undefined)[]): string => withoutStop(said.filter(Boolean).join(' '));

const NOTHING_TO_RESTORE: Row = {
  when: (seen) => resultIn(seen)?.state === 'NothingToRestore',
  next: 'Completed',
  message: (seen) =>
    inSentences(
      `nothing to restore: the cluster has all that was asked for from ${keyOf(seen)}.`,
      describeResets(seen),
    ),
};

/** The ends of a dry run, once its Job is over. */
export const PARTIAL_PLANNED: readonly Row[] = [
  NOTHING_TO_RESTORE,
  { when: (seen) => seen.due === 'plan' && resultIn(seen) === undefined, next: 'Failed', message: whyFailed },
  {
    when: ({ due }) => due === 'plan',
    next: 'Completed',
    message: (seen: RestoreObservation): string => {
      const { summary = '', discarded } = resultIn(seen) ?? {};
      return inSentences(
        `dry run: nothing was restored. The plan has ${summary}, and is in the log of Job ${seen.job?.name ?? ''}.`,
        discarded && `It would discard the changes to ${discarded}.`,
      );
    },
    keep: partialStatus,
  },
];

/**
 * Whether a run has failed without changing the data. A run that may have changed it reports the state `Unknown`
 * or `Restored`, unless it has crashed.
 */
function hasFailedCleanly(seen: RestoreObservation): boolean {
  const { code = 'internal' } = seen.job?.outcome?.report?.failure ?? {};
  const { state } = resultIn(seen) ?? {};
  return code !== 'internal' && state !== 'Unknown' && state !== 'Restored';
}

/** The ends after which no member has anything to load. */
export const PARTIAL_UNCHANGED: readonly Row[] = [
  NOTHING_TO_RESTORE,
  { when: (seen) => isPartial(seen) && hasFailedCleanly(seen), next: 'Failed', message: whyFailed },
];

/** Milliseconds of the phase `Settling` after which a restore no longer waits for a backup Job that cannot start. */
const CLOSING_START_MS = 5 * 60_000;
const BACKING_UP = 'backing up the restored data';

/** Whether the backup that ends a partial restore is still to come. */
function awaitsClosing(seen: RestoreObservation): boolean {
  const { closing, closingRefusal, elapsed, restore } = seen;
  const isStuck = closing?.job !== undefined && closing.isRunning !== true && elapsed > CLOSING_START_MS;
  const isOver = (closing?.outcome ?? closingRefusal ?? restore.metadata.deletionTimestamp) !== undefined;
  return resultIn(seen)?.state === 'Restored' && !isOver && !isStuck;
}

/** Names the backup that has ended a partial restore, or says to make one. */
function describeClosing(seen: RestoreObservation): string {
  const { backup, held } = seen.closing?.outcome?.report ?? {};
  if (backup !== undefined) return `Backed up as ${backup.key}.${held ? ` An alarm stays open: ${held.message}.` : ''}`;
  const backUp = command('backUp', { cluster: seen.cluster }, seen.restore.metadata.namespace);
  const cause = whyNotBackedUp(seen);
  return `The restored data is not backed up (${cause}). Make a backup now, or latest lacks it: ${backUp}`;
}

function whyNotBackedUp({ closing, closingRefusal }: RestoreObservation): string {
  return closingRefusal ?? closing?.outcome?.failure?.message ?? closing?.problem ?? 'its Job has left no report';
}

/** The ends once all members serve. */
export const PARTIAL_ENDS: readonly Row[] = [
  { when: (seen) => awaitsClosing(seen) && seen.closing?.job === undefined, act: 'back up', message: () => BACKING_UP },
  { when: awaitsClosing, message: () => BACKING_UP },
  {
    when: (seen) => resultIn(seen)?.state === 'Restored',
    next: 'Completed',
    message: (seen: RestoreObservation): string => {
      const { summary = '', window } = resultIn(seen) ?? {};
      const { failure } = seen.job?.outcome ?? {};
      return inSentences(
        `restored ${summary} from ${keyOf(seen)}.`,
        describeResets(seen),
        failure && `Warning: ${withoutStop(sentence(failure))}.`,
        ...followUpIn(seen),
        window && describeWindow(window),
        describeClosing(seen),
      );
    },
  },
  {
    when: isPartial,
    next: 'Unknown',
    message: (seen) =>
      inSentences(
        `${whyFailed(seen)}. The cluster is serving, and is either as it was or as planned:`,
        'a dry run of the same restore shows which. If it is as planned, make a backup.',
        describeResets(seen),
        ...followUpIn(seen),
      ),
  },
];
