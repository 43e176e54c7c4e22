/**
 * What ends the break of an engine that `recover` has brought back. No backup shows that: recovered secrets look like
 * new ones.
 */
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { shellWord } from '../../base/shell.ts';
import { joinWords, type Words } from '../../base/words.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { listedEngines } from '../../history/counts.ts';
import { evaluateLatest, type LatestVerdict } from '../../history/verdict.ts';
import type { FolderReport } from '../../recovery/recover-folder.ts';
import { hasStore, openRepository } from '../config/repository.ts';
import { holdIn } from '../repository/inventory.ts';
import { type CommandInput, LOCATION_SETTINGS, SERVER_SETTINGS, STORE_SETTINGS } from './command.ts';
import { flagsAmong, flagWords } from './command-words.ts';
import { listGivenUp } from './explain-hold.ts';

const OF_BACKUP = ['config', 'origin', ...SERVER_SETTINGS, ...STORE_SETTINGS, ...LOCATION_SETTINGS];

/**
 * The step that follows a complete recovery into the live server; undefined if its engine causes no alarm. Never
 * rejects.
 */
export async function stepAfterRecovery(
  input: CommandInput,
  { mountId = '' }: Pick<RecoveredFolder, 'mountId'>,
  { engineAction }: Pick<FolderReport, 'engineAction'>,
): Promise<Words | undefined> {
  const { settings, flags = {} } = input;
  // The secrets are back, which a store that cannot be listed must not hide.
  const verdict = await readVerdict(input).catch(() => undefined);
  if (verdict?.latest === undefined || verdict.latest.keepLostSeconds !== undefined) return undefined;
  const backUp = ['backup-executor backup', ...flagWords(flagsAmong(flags, OF_BACKUP))].join(' ');
  const hold = holdIn(verdict);
  if (hold?.losses.some(({ engine }) => engine !== undefined && mountId.startsWith(engine)) === true) {
    // One run, so that no backup is deleted before a new one has the recovered secrets.
    const accept = `${backUp} ${shellWord(`--accepted-backup=${hold.key}`)}`;
    const lines = [
      'The break stays open until you accept it: no backup can show that these secrets are back.',
      listGivenUp(hold, settings, flags),
      '  If all that you need of that is back, back up and end the break:',
      `    ${accept}`,
    ];
    return joinWords(lines, '\n');
  }
  if (engineAction !== 'enable' || !hasEngine(verdict.latest, mountId)) return undefined;
  return (
    'The engine has a new UUID, so the next backup reports the old one as gone. ' +
    `Make it now: it prints how to accept that.\n  ${backUp}`
  );
}

function hasEngine(backup: ListedBackup, uuid: string): boolean {
  return [...(listedEngines(backup)?.keys() ?? [])].some((id) => uuid.startsWith(id));
}

async function readVerdict({ settings, now, signal }: CommandInput): Promise<LatestVerdict | undefined> {
  if (!hasStore(settings)) return undefined;
  await using repository = await openRepository(settings);
  const { origin, acceptedBackup: accepted } = settings;
  return evaluateLatest(await repository.live.list(signal), { now: now(), origin, accepted });
}
