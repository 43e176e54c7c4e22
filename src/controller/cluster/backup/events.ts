import { command } from '../../../advice/actions.ts';
import { backupsWithLostData, firstLosses, lossesInOneLine } from '../../../api/losses.ts';
import { retentionWarnings } from '../../../api/retention.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { sentence } from '../../../base/failure.ts';
import type { BackupStatus } from '../../../health/history.ts';
import type { BucketAssessment } from '../../../health/intact.ts';
import { type JobOutcome, problemOf } from '../../../health/job-outcome.ts';
import { type EventDetails, MAX_NOTE_BYTES } from '../../../kube/events.ts';
import type { ClusterPlace } from '../../../model/names.ts';
import type { ReadContext } from '../../model/context.ts';

const action = 'Backup';

/** The events for a backup run that has ended, given the status that includes it. */
export function runEvents(outcome: JobOutcome, { retentionHeld }: BackupStatus, names: ClusterPlace): EventDetails[] {
  const { job, report } = outcome;
  const failure = problemOf(outcome);
  const { key = '' } = report?.backup ?? {};
  const events: EventDetails[] = [];
  if (report?.backup !== undefined) {
    const note = `${job}: created verified backup ${key}`;
    events.push({ type: 'Normal', reason: 'BackupSucceeded', action, note });
  }
  if (failure !== undefined)
    events.push({ type: 'Warning', reason: 'BackupFailed', action, note: `${job}: ${sentence(failure)}` });
  if (retentionHeld?.backup === key) {
    const note = heldNote(job, retentionHeld, names);
    events.push({ type: 'Warning', reason: 'RetentionHeld', action, note });
  }
  return events;
}

/**
 * The note of the event RetentionHeld, with as many losses as an event has room for. The losses include what the
 * message of the hold says.
 */
function heldNote(
  job: string,
  held: NonNullable<BackupStatus['retentionHeld']>,
  { namespace, cluster }: ClusterPlace,
): string {
  const { message, backup, losses = [], moreLosses = 0 } = held;
  if (losses.length + moreLosses === 0) return `${job}: retention is held: ${message}`;
  const noteWith = (count: number): string => {
    const shown = firstLosses(held, count);
    const commands = backupsWithLostData(shown).map((id) =>
      command('compare', { cluster, backups: [id, nameOf(backup)] }, namespace),
    );
    return [
      `${job}: retention is held. Accepting ${nameOf(backup)} gives up: ${lossesInOneLine(shown)}`,
      ...commands,
    ].join('\n');
  };
  const notes = losses.map((_loss, index) => noteWith(index + 1));
  return notes.findLast((note) => Buffer.byteLength(note) <= MAX_NOTE_BYTES) ?? noteWith(0);
}

/** The events for backups that are gone although retention did not delete them, and for overwritten ones. */
export function lossEvents(before: BackupStatus, { vanished, overwritten }: BucketAssessment): EventDetails[] {
  const { count = vanished, target = 'the bucket' } = before;
  const events: EventDetails[] = [];
  if (vanished > 0) {
    const note =
      `${vanished} of ${count} backups are gone from ${target}, and retention did not delete them. Check the ` +
      'lifecycle rules of the bucket and who has its credentials';
    events.push({ type: 'Warning', reason: 'BackupsVanished', action, note });
  }
  if (overwritten > 0) {
    const note = `${overwritten} backup(s) in ${target} were overwritten. Check who has its credentials`;
    events.push({ type: 'Warning', reason: 'BackupsOverwritten', action, note });
  }
  return events;
}

/** The event for backups of an earlier cluster, when they are first found. */
export function predecessorEvents(before: BackupStatus, { predecessor }: BackupStatus): EventDetails[] {
  if (predecessor === undefined || before.predecessor !== undefined) return [];
  const note =
    `the bucket has ${predecessor.count} backup(s) of an earlier cluster with this name and other data, ` +
    'the latest is ' +
    `${predecessor.backup}. Restore it or accept the present data: see the condition PredecessorBackups`;
  return [{ type: 'Warning', reason: 'PredecessorFound', action, note }];
}

/** The events for ambiguous ages, once for each change of the spec. */
export function ageEvents({ cluster, spec }: ReadContext): EventDetails[] {
  if (cluster.status?.observedGeneration === cluster.metadata.generation) return [];
  return retentionWarnings(spec.backup).map((note): EventDetails => ({
    type: 'Warning',
    reason: 'AgeAmbiguous',
    action,
    note,
  }));
}
