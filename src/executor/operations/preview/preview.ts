/** What a restore would change: compares a backup with one snapshot of the live data. */
import { LIVE, type Preview, VIA_BACKUP } from '../../../api/preview.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import { requireFacts } from '../../../archive/facts.ts';
import { Failure } from '../../../base/failure.ts';
import { isOlder } from '../../../base/version.ts';
import { type Words, words } from '../../../base/words.ts';
import { UnknownLayout } from '../../../reader/failures.ts';
import { readPairOnce } from '../../../reader/read-pair.ts';
import { outsideOfWhole } from '../../../recovery/views/outside-effects.ts';
import { withLiveHint } from '../../../recovery/views/unread.ts';
import { contentsOf } from '../../inspect/contents.ts';
import { previewOf } from '../../inspect/preview.ts';
import type { BackupOpener, ProvenBackup, TriedKeys } from '../open-backup.ts';
import type { LiveData } from './live-data.ts';
import { findLiveKeys } from './live-keys.ts';

/**
 * The backup that keys were tried on. Call it before a snapshot is taken.
 * @throws {Failure} `rehearsal-failed` if only a sandbox has opened it
 */
export function requireReadable({ proven }: TriedKeys): ProvenBackup {
  if (proven !== undefined) return proven;
  throw needsSandbox('the backup was opened in a sandbox');
}

/**
 * Compares a backup with the live data. It reads both to their ends, and verifies them.
 * @returns also the archive of the backup
 * @throws {Failure} `config` if the live data cannot be opened; `rehearsal-failed` if only a sandbox could read either;
 * or that of a snapshot
 */
export async function previewRestore(
  backup: ProvenBackup,
  live: LiveData,
  opener: BackupOpener,
): Promise<{ readonly preview: Preview; readonly archive: VerifiedArchive }> {
  // A secret or policy that has expired since the backup does not come back.
  const time = live.facts.finished;
  try {
    const keys = await findLiveKeys(live, backup, opener);
    const { pair, unfinished } = await readPairOnce(
      { ...backup.input, time },
      { key: LIVE, keys, time, chunks: () => Promise.resolve(live.whole()) },
    );
    const { archive } = pair[0];
    requireFacts(backup.facts, archive);
    const contents = [await contentsOf(pair[0].backup), await contentsOf(pair[1].backup)] as const;
    const isLater = isOlder(live.facts.openbao.version, backup.facts.openbao.version) && { isOfLaterVersion: true };
    const outside = outsideOfWhole(archive);
    const more = { ...isLater, ...(outside.length > 0 && { outside }) };
    return { preview: { backup: backup.facts.key, ...previewOf(...contents, unfinished), ...more }, archive };
  } catch (error) {
    throw error instanceof UnknownLayout ? needsSandbox(error.words) : withLiveHint(error);
  }
}

function needsSandbox(cause: Words): Failure {
  return new Failure('rehearsal-failed', words`${cause}, and a sandbox would write the live data to disk`, {
    hint: VIA_BACKUP,
  });
}
