import { keyBelow } from '../../../archive/keys.ts';
import type { Failure } from '../../../base/failure.ts';
import { sentences, type Words, words } from '../../../base/words.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import { futureBackups, mayBeRunning } from '../../repository/unusable.ts';
import type { CopyPlanning } from './plan.ts';
import type { Ends } from './records.ts';

type Run = Ends & CopyPlanning;
type Skipped = ReadonlyMap<string, Failure>;

/** What a user must know before relying on a copy, although the run itself has not failed. */
export function notesOnCopy(run: Run, wanted: readonly ListedBackup[], skipped: Skipped): Words[] {
  return [
    ...unwantedNote(run, wanted, skipped),
    ...incompleteNote(run, skipped),
    ...restoreNotes(run),
    ...futureNote(run),
  ];
}

/**
 * The note about backups that a copy with `--as-of` leaves out. Such a copy is meant to bring backups back, but the
 * destination's retention may not want them.
 */
function unwantedNote({ source, from, to, prefix }: Run, wanted: readonly ListedBackup[], skipped: Skipped): string[] {
  if (source.live === source) return [];
  const present = new Set([...to.backups, ...to.archived, ...to.orphans].map(({ key }) => key));
  const left = from.backups.filter(
    (each) => !wanted.includes(each) && !skipped.has(each.key) && !present.has(keyBelow(prefix, each.key)),
  );
  const newest = left.at(-1);
  if (newest === undefined) return [];
  return [
    `${left.length} backup(s) up to ${newest.key} are not copied: ` +
      "the destination's retention would delete them in favour of " +
      'later ones. To get all, copy to a new bucket or prefix without retention',
  ];
}

/**
 * The note about older backups without their snapshot or manifest, which do not fail a copy. A backup that the
 * destination has is not missed.
 */
function incompleteNote({ from, to, prefix, now }: Run, skipped: Skipped): string[] {
  const present = new Set([...to.backups, ...to.archived].map(({ key }) => key));
  const left = from.unusable.filter(
    (each) =>
      (each.reason === 'no-snapshot' || each.reason === 'no-manifest') &&
      !mayBeRunning(each, now) &&
      !skipped.has(each.key) &&
      !present.has(keyBelow(prefix, each.key)),
  );
  const newest = left.at(-1);
  if (newest === undefined) return [];
  const part = newest.reason === 'no-snapshot' ? 'snapshot' : 'manifest';
  const others = left.length > 1 ? `, nor are ${left.length - 1} more incomplete backup(s): see list` : '';
  return [`${newest.key} lacks its ${part} in the source, so it is not copied${others}`];
}

/** The notes about restored backups that the copy may lack. Until the next backup, only they have the live data. */
function restoreNotes({ from, to, prefix, now, origin }: Run): string[] {
  const { doubts } = evaluateLatest(from, { now, origin });
  const keys = new Set([...from.backups, ...to.backups].map(({ key }) => keyBelow(prefix, key)));
  const advice = 'make a new backup, and copy again';
  return doubts.flatMap(({ alternative = '', ...doubt }) => {
    if (doubt.reason === 'UnreadableRecord')
      return `${doubt.message}. The copy may lack the restored backup: ${advice}`;
    if (doubt.reason !== 'Restored' || keys.has(keyBelow(prefix, alternative))) return [];
    return `${alternative} was restored after the latest backup, and neither store has it: ${advice}`;
  });
}

function futureNote({ from, now }: Run): Words[] {
  return futureBackups(from.backups, now)
    .slice(-1)
    .map(({ failure }) => sentences(words`${failure.words}, so latest may fail in both stores.`, failure.hintWords));
}
