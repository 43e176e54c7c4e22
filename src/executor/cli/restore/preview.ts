/** The preview of `restore --dry-run`. Whatever stops it is shown, and only damage to the backup fails the run. */
import { keyIn, nameOf } from '../../../archive/backup-names.ts';
import { asFailure } from '../../../base/failure.ts';
import { paragraph, sentences, toned, type Words, words } from '../../../base/words.ts';
import { describePreview } from '../../../recovery/views/describe-preview.ts';
import type { CoreEntries } from '../../inspect/snapshot-facts.ts';
import { liveSnapshot } from '../../operations/live-snapshot.ts';
import { beginLiveData } from '../../operations/preview/live-data.ts';
import { previewRestore, requireReadable } from '../../operations/preview/preview.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import type { CommandResult } from '../command.ts';
import { reportedFailureOf } from '../report.ts';
import type { KeyTrial } from './try-keys.ts';

/** The hint at `--dry-run` for the question of a restore, which takes no preview itself. */
export const PREVIEW_HINT = '\nWith the keys of the backup, --dry-run names the secrets that would change.';

/** A preview, or why there is none, as a part of a result. */
export interface Previewed extends Pick<CommandResult, 'data' | 'text'> {
  /** The encrypted keys of the live data, if its snapshot got that far. The plan then needs no snapshot of its own. */
  readonly liveKeys?: CoreEntries | undefined;
}

/**
 * Compares the backup of a restore with the live data, if keys have opened it.
 * @throws {Failure} `interrupted`, or `snapshot-unproven` if the backup is damaged
 */
export async function tryPreview(restore: RestoreInput, { opened }: KeyTrial): Promise<Previewed> {
  const { backup, log, signal } = restore;
  if (opened === undefined) return { data: {}, text: notChecked('that needs the keys of the backup.') };
  const name = nameOf(backup.key);
  let liveKeys: CoreEntries | undefined;
  try {
    const proven = requireReadable(opened);
    log(`comparing ${name} with the live data`);
    await using live = await beginLiveData(liveSnapshot(restore, signal));
    liveKeys = live.stored;
    const { preview } = await previewRestore(proven, live, opened.opener);
    return { data: { preview }, text: describePreview(preview, name), liveKeys };
  } catch (error) {
    signal.throwIfAborted();
    const failure = asFailure(error);
    if (failure.code === 'snapshot-unproven' && keyIn(failure) === backup.key) throw failure;
    const text = notChecked(sentences(words`${failure.words}.`, failure.hintWords));
    return { data: { previewFailure: reportedFailureOf(failure) }, text, liveKeys };
  }
}

function notChecked(cause: Words): Words {
  return paragraph(words`${toned('warning', 'Not checked:')} `, words`what a restore would change, because ${cause}`);
}
