/** The commands that `restore` suggests: when it refuses `latest`, to undo it, and to go on. */
import { changesAnyOf } from '../../api/key-changes.ts';
import { SETTINGS } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import type { RestorePlan } from '../operations/restore/plan.ts';
import { messagesBesidesPredecessors, type Doubt } from '../../history/verdict.ts';
import type { GivenFlags } from '../config/settings.ts';
import { OPEN_SETTINGS, type CommandInput } from './command.ts';
import { flagWords, nameIn } from './command-words.ts';

/** When `latest` can be restored again. */
function wayOut({ reason }: Doubt): string {
  if (reason === 'Restored' || reason === 'UnreadableRecord')
    return 'A restore into other servers causes this too, unless it has --test. A backup that is made after the restore is not in doubt.';
  if (reason === 'OtherOrigin')
    return `Give the --${SETTINGS.origin.flag} that the cluster backs up with, or name a backup.`;
  if (reason === 'OtherServers')
    return "If one side is a clone, stop its backups into this folder, and accept the cluster's next backup.";
  return 'latest is refused until the data is back or its loss is accepted. list shows all that is lost, and how to accept it.';
}

/** Why `restore` does not take the latest backup. The candidates follow it. */
export function refuseLatest(doubts: readonly Doubt[]): Failure {
  // A clone that is behind is a doubt both for its servers and for its log.
  const distinct = doubts.filter(
    ({ reason, alternative }) =>
      reason !== 'OtherServers' ||
      !doubts.some((other) => other.reason === 'LogWentBack' && other.alternative === alternative),
  );
  const [first = '', ...others] = messagesBesidesPredecessors({ doubts: distinct, predecessors: [] });
  return new Failure('config', `nothing was restored: ${first}`, {
    hint: [...others.map((message) => `Also, ${message}.`), ...new Set(doubts.map(wayOut))].join('\n'),
  });
}

/** The keys of a restore are those of its backup, and mean nothing to the commands that follow it. */
function withoutKeys(flags: GivenFlags = {}): GivenFlags {
  return { ...flags, ...Object.fromEntries(OPEN_SETTINGS.map((name) => [name, undefined])) };
}

/** The command that restores the backup of the replaced data. It names the servers, since the shell that it is pasted into may have the variables of others. */
export function undoCommand(
  key: string,
  { flags, settings, options }: CommandInput,
  { keys }: Pick<RestorePlan, 'keys'>,
  addresses: readonly string[],
): string {
  const repeated = flagWords({ ...withoutKeys(flags), address: addresses.join() });
  // The servers then check a backup with the keys that came back.
  const force = options.force === true && changesAnyOf(keys, 'UnsealKeys') ? ['--force'] : [];
  return ['backup-executor restore', shellWord(nameIn(settings, key)), ...repeated, ...force].join(' ');
}

/** What to do after a restore. The flags are repeated only if they lead to the cluster's own store as it is now. */
export function nextSteps(
  { flags, options, settings }: CommandInput,
  { backup }: RestorePlan,
  hasTakenOver: boolean,
): string[] {
  if (settings.test === true) return [];
  const isOwnStore = backup.manifest !== undefined && backup.manifest.firstStored === undefined;
  const repeated =
    isOwnStore && options.asOf === undefined ? flagWords({ ...withoutKeys(flags), takeOver: undefined }) : [];
  const command = ['backup-executor backup', ...repeated].join(' ');
  if (hasTakenOver) return [`  next: back up, so that latest has this data: ${command}`];
  return [
    "  If these are the cluster's own servers, back them up now, so that latest has this data:",
    `    ${command}`,
    '    If that backup reports a break, it lists what differs, and the command that ends it.',
    "  If this was a test, never back them up into the cluster's folder. latest is refused there",
    "    until the cluster's next backup. Next time, add --test.",
  ];
}
