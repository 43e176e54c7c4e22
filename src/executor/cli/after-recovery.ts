/**
 * What ends the break of an engine that `recover` has brought back. No backup shows that: recovered secrets look like
 * new ones.
 */
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { joinWords, type Words } from '../../base/words.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { listedEngines } from '../../history/counts.ts';
import type { Hold } from '../../history/retention-holds.ts';
import { evaluateLatest } from '../../history/verdict.ts';
import { EXECUTOR_COMMANDS } from '../../printed/executor.ts';
import { findStillMissing, type RecoveredPart } from '../../recovery/items/still-missing.ts';
import type { FolderReport } from '../../recovery/kv/recover-folder.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import { hasStore } from '../config/repository.ts';
import { policyOf } from '../config/retention.ts';
import { planOfHold } from '../maintenance/plan.ts';
import { holdIn } from '../repository/inventory.ts';
import { type CommandInput, SERVER_SETTINGS } from './command.ts';
import { flagsAmong, flagWords, OF_STORE } from './command-words.ts';
import { listGivenUp } from './explain-hold.ts';

const OF_BACKUP = [...OF_STORE, 'origin', ...SERVER_SETTINGS];

/**
 * The step that follows a complete recovery into the live server; undefined if its engine causes no alarm. Never
 * rejects.
 */
export async function stepAfterRecovery(
  input: CommandInput,
  live: LiveServer,
  recovered: RecoveredPart & Pick<RecoveredFolder, 'mountId'>,
  { engineAction }: Partial<Pick<FolderReport, 'engineAction'>>,
): Promise<Words | undefined> {
  const { settings, flags = {} } = input;
  const { mountId = '' } = recovered;
  // The secrets are back, which a store that cannot be listed must not hide.
  const { latest, hold } = await readHold(input).catch((): StoredHold => ({}));
  if (latest === undefined) return undefined;
  const repeated = flagWords(flagsAmong(flags, OF_BACKUP));
  if (hold?.losses.some(({ engine }) => engine !== undefined && mountId.startsWith(engine)) === true) {
    // One run, so that no backup is deleted before a new one has the recovered secrets.
    const accept = EXECUTOR_COMMANDS.backUpAndAccept({ backup: hold.key, flags: repeated });
    const lines = [
      ...(await findStillMissing(live, recovered, input.options)),
      'The break stays open until you accept it: no backup can show that these secrets are back.',
      listGivenUp(hold, settings, flags),
      '  If all that you need of that is back, back up and end the break:',
      `    ${accept}`,
    ];
    return joinWords(lines, '\n');
  }
  if (engineAction !== 'enable' || !wouldRaiseAlarm(latest, mountId)) return undefined;
  const lines = await findStillMissing(live, recovered, input.options);
  const when = lines.length === 0 ? 'Make it now' : 'Make it once you have all that you need';
  const step =
    'The engine has a new UUID, so the next backup reports the old one as gone. ' +
    `${when}: it prints how to accept that.`;
  return joinWords([...lines, step, `  ${EXECUTOR_COMMANDS.backUp({ flags: repeated })}`], '\n');
}

/** Whether the loss of an engine after this backup would raise an alarm. */
function wouldRaiseAlarm(backup: ListedBackup, uuid: string): boolean {
  if (backup.keepLostSeconds !== undefined) return false;
  return [...(listedEngines(backup)?.keys() ?? [])].some((id) => uuid.startsWith(id));
}

/** The latest backup of a store, and its hold. */
interface StoredHold {
  readonly latest?: ListedBackup | undefined;
  readonly hold?: Hold | undefined;
}

async function readHold({ settings, sharedRepository, now, signal }: CommandInput): Promise<StoredHold> {
  if (sharedRepository === undefined || !hasStore(settings)) return {};
  const opened = await sharedRepository.open();
  const repository = opened.live;
  const query = { now: now(), origin: settings.origin, accepted: settings.acceptedBackup };
  const catalogue = await repository.list(signal);
  const verdict = evaluateLatest(catalogue, query);
  const plan = planOfHold(verdict, { ...query, repository, catalogue, policy: policyOf(settings), signal });
  return { latest: verdict.latest, hold: plan?.held ?? holdIn(verdict) };
}
