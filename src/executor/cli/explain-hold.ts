/** The alarm of the executor: what is gone and since when, which backup has it, `compare`, and how to accept. */
import { backupsWithLostData, describeLosses, firstLosses, type LossList } from '../../api/losses.ts';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import { nameOf } from '../../archive/backup-names.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { shellWord } from '../../base/shell.ts';
import { type Audience, joinWords, KUBERNETES, paragraph, render, toned, type Words, words } from '../../base/words.ts';
import type { Hold } from '../../history/retention-holds.ts';
import { waysBack } from '../../ways-back/choose.ts';
import { commandOfWay } from '../../ways-back/describe.ts';
import type { GivenFlags } from '../config/settings.ts';
import { CONNECTION_SETTINGS } from './command.ts';
import { flagsAmong, flagsOfJob, flagWords, kubectlOfJob, OF_STORE } from './command-words.ts';

/**
 * The flags that `compare` gets, and passes on to the ways back. They leave out the login of this run, since the login
 * for backups may not write.
 */
const OF_COMPARE: readonly string[] = [...OF_STORE, 'origin', ...CONNECTION_SETTINGS, 'sealFile'];

/** How many kept losses are named. Teams with `keepLostFor` may have thousands. */
const NAMED_KEPT_LOSSES = 10;

/** The backup that lacks data. */
type Newest = Pick<Hold, 'key'> & { readonly isShamir?: boolean | undefined };

/**
 * Explains why retention is held, all that accepting gives up, and how to accept in the environment of this run.
 * @param holdsAll whether all backups are kept, and not just those with the lost data
 * @param flags those that name the store with these backups
 */
export function explainHold(hold: Hold, settings: Settings, holdsAll = true, flags: GivenFlags = {}): Words {
  const { reason, key, lastGood } = hold;
  const { acceptedBackup } = settings;
  const isMissing = reason === 'SnapshotsMissing';
  const accept = isMissing ? 'If you need none of that' : 'To give that up, and let retention delete those backups';
  const uncovered = `  ${SETTINGS.acceptedBackup.flag} is ${acceptedBackup ?? ''} now, which does not cover this.`;
  return joinWords(
    [
      ...describeCause(hold, holdsAll),
      ...listLosses(hold, hold, settings, flags),
      ...(isMissing || lastGood === undefined ? ['  If the bucket keeps versions, --as-of reads them'] : []),
      `  ${accept}, ${howToAccept(key, settings)}`,
      ...(acceptedBackup === undefined ? [] : [uncovered]),
    ],
    '\n',
  );
}

/** The lines before the losses. Those say all about lost entries, but not why a whole backup is in doubt. */
function describeCause({ reason, message, key }: Hold, holdsAll: boolean): Words[] {
  const held = toned('warning', 'Retention is held:');
  const kept = holdsAll ? 'no backup is deleted' : 'the last backup with lost data is kept';
  if (reason === 'EntriesLost') return [words`${held} ${kept}, because backup ${nameOf(key)} lacks:`];
  const heading =
    reason === 'SnapshotsMissing'
      ? 'Backups are missing: something else than retention has deleted them.'
      : words`${held} ${kept}. An older one may be the good one: list shows their times and servers.`;
  return [heading, paragraph('  ', message), `  Accepting backup ${nameOf(key)} gives up:`];
}

/**
 * The losses that `keepLostFor` covers; nothing if there are none.
 * @param newest the backup that lacks them
 */
export function explainKeptLosses(
  kept: LossList | undefined,
  newest: Pick<BackupManifest, 'key' | 'seal'> | undefined,
  settings: Settings,
  flags: GivenFlags = {},
): Words[] {
  if (kept === undefined || newest === undefined) return [];
  const { losses, moreLosses } = firstLosses(kept, NAMED_KEPT_LOSSES);
  const lines = [
    'The newest backup lacks data, whose last backups are kept for a time:',
    ...listLosses({ losses }, { key: newest.key, isShamir: newest.seal.type === 'shamir' }, settings, flags),
    ...(moreLosses ? [`  --output=json has ${moreLosses} more.`] : []),
  ];
  return [joinWords(lines, '\n')];
}

/** The lines of all that accepting a backup gives up, with the commands that name the paths. */
export function listGivenUp(hold: Hold, settings: Settings, flags: GivenFlags): Words {
  return joinWords(
    [`  Accepting backup ${nameOf(hold.key)} gives up:`, ...listLosses(hold, hold, settings, flags)],
    '\n',
  );
}

function listLosses(list: LossList, newest: Newest, settings: Settings, flags: GivenFlags): Words[] {
  const commands = backupsWithLostData(list).map((id) => `    ${compareCommandLine(id, newest, settings, flags)}`);
  const heading = '  To see the paths, and how each comes back:';
  return [...describeLosses(list), ...(commands.length > 0 ? [heading, ...commands] : [])];
}

/**
 * The command that names what the newest backup lacks of an older one, and the ways back.
 * @param older its ID or name
 */
export function compareCommandLine(older: string, newest: Newest, settings: Settings, flags: GivenFlags): string {
  const [way] = waysBack({ kind: 'unnamed', path: '' }, newest);
  const { jobName, cluster, sealFile, config } = settings;
  const given = flagsAmong(flags, OF_COMPARE);
  const isSealKnown = sealFile !== undefined && (flags.sealFile !== undefined || given.config === config);
  const onMachine = [...flagWords(given), ...(way.needs.sealFile && !isSealKnown ? ['--seal-file=FILE'] : [])];
  // The flags are those of the store with the backups, which for a copy is not that of the run.
  const reader: Audience =
    jobName === undefined
      ? { ...KUBERNETES, place: 'machine', flagsFor: () => onMachine }
      : { ...KUBERNETES, cluster, flagsFor: () => flagsOfJob(settings) };
  return render(commandOfWay(way, { backup: older, against: nameOf(newest.key) }), reader);
}

/**
 * Says how to accept a backup. It gives the full name, which unlike an ID keeps its meaning after that backup is
 * deleted.
 */
function howToAccept(key: string, settings: Settings): string {
  const { config, jobName, cluster = '' } = settings;
  const { flag, env } = SETTINGS.acceptedBackup;
  if (jobName !== undefined) return `run: ${kubectlOfJob(settings).acceptBackup({ cluster, backup: key })}`;
  if (config !== undefined) return `write into ${config}: ${flag}: ${key}`;
  return `add ${shellWord(`--${flag}=${key}`)} to the next backup, or set ${env} for it`;
}
