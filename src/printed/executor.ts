/** The commands of `backup-executor` that we print. */
import { sh, shellWords, withOperands } from '../base/shell.ts';
import { type Audience, byPlace, forReader, type Phrase } from '../base/words.ts';
import {
  type BackupChoice,
  type PartialChoice,
  type RecoverChoice,
  recoverFlags,
  selectionFlags,
  sharedKubectlCommands,
} from './kubectl.ts';

interface Flagged {
  /** Those of the user's flags that lead to the same store and servers, already quoted. */
  readonly flags: readonly string[];
}
interface OfBackup extends Flagged {
  /** The ID or name of the backup. */
  readonly backup: string;
}
interface InStore extends Flagged, BackupChoice {
  readonly withoutManifest?: boolean | undefined;
}
interface CommandLine extends Flagged {
  readonly command: string;
  readonly operands: readonly string[];
}

const line = (command: string, operands: readonly string[], ...flags: readonly string[]): string =>
  withOperands(`backup-executor ${command}`, operands, flags);
const sourceFlags = ({ before, asOf, withoutManifest }: Omit<InStore, 'flags'>): string[] =>
  shellWords({ before, 'as-of': asOf, 'without-manifest': withoutManifest });
const repeat = ({ command, operands, flags }: CommandLine): string => line(command, operands, ...flags);

/**
 * The printed commands of the executor. Words in capitals are for the reader to fill in. Each command has a case in
 * integration/printed/executor.test.ts, which takes it from the output of a run where one can be made to print it.
 */
export const EXECUTOR_COMMANDS = {
  // The user's own command, changed for a purpose
  takeCandidate: repeat,
  resolveDoubt: repeat,
  undoChange: repeat,
  readVersions: repeat,
  allowLostWrites: repeat,

  // Looking
  help: ({ command }: { readonly command?: string }): string => sh`backup-executor ${command} --help`,
  helpTopic: ({ topic }: { readonly topic: string }): string => sh`backup-executor help ${topic}`,
  list: ({ flags }: Flagged): string => line('list', [], ...flags),
  check: ({ flags }: Flagged): string => line('check', [], ...flags),
  verify: ({ backup, flags }: OfBackup): string => line('verify', [backup], ...flags),
  verifyAll: ({ flags }: Flagged): string => line('verify', [], '--all', ...flags),
  rehearse: ({ backup, flags }: OfBackup): string => line('rehearse', [backup], ...flags),
  compare: ({ backups, flags, ...source }: InStore & { readonly backups: readonly string[] }): string =>
    line('compare', backups, ...sourceFlags({ ...source, before: undefined }), ...flags),
  previewRestore: ({ backup, flags }: OfBackup): string => line('restore', [backup], '--dry-run', ...flags),

  // Changing
  backUp: ({ flags }: Flagged): string => line('backup', [], ...flags),
  backUpAndAccept: ({ backup, flags }: OfBackup): string =>
    line('backup', [], ...flags, sh`--accepted-backup=${backup}`),
  /** One run of the scheduled backup with its own login, if it is set up as in docs/servers/set-up.md. */
  startService: (): string => 'systemctl start backup-executor.service',
  undoRestore: ({ backup, flags }: OfBackup): string => line('restore', [backup], ...flags),
  restore: ({ backup, flags, ...source }: InStore): string =>
    line('restore', [backup ?? []].flat(), ...sourceFlags(source), ...flags),
  restoreOnly: ({ backup, flags, ...choice }: InStore & PartialChoice): string =>
    line('restore', [backup ?? []].flat(), ...sourceFlags(choice), ...selectionFlags(choice), ...flags),
  recover: ({ backup, flags, ...choice }: InStore & RecoverChoice): string =>
    line(
      'recover',
      [choice.path],
      ...recoverFlags(choice),
      ...shellWords({ backup }),
      ...sourceFlags(choice),
      ...flags,
    ),
  prune: ({ flags }: Flagged): string => line('prune', [], ...flags),
  deleteBackup: ({ backup, flags }: OfBackup): string => line('prune', [backup], ...flags),
};

/** The purposes for which a run prints its own command line again. */
export type RepeatPurpose = 'takeCandidate' | 'resolveDoubt' | 'undoChange' | 'readVersions' | 'allowLostWrites';

/** The commands for which a run can supply the flags. */
export type CommandWithFlags = 'list' | 'check' | 'verify' | 'rehearse' | 'compare' | 'recover' | 'restore' | 'prune';

/**
 * A command with the flags that lead to the store of the run that prints it. The user of a Job has no such flags, and
 * gets a placeholder.
 */
export function withFlagsOfRun(command: CommandWithFlags, print: (given: Flagged) => string): Phrase {
  return byPlace({
    machine: forReader(({ flagsFor }) => print({ flags: flagsFor?.(command) ?? [] })),
    kubernetes: print({ flags: ['--config=FILE'] }),
  });
}

function inEitherProgram(command: 'list' | 'check', action: 'listBackups' | 'doctor'): Phrase {
  const ofPlugin = ({ flagsFor, cluster }: Audience): string =>
    sharedKubectlCommands(flagsFor?.('kubectl') ?? [])[action]({ cluster });
  return byPlace({ machine: withFlagsOfRun(command, EXECUTOR_COMMANDS[command]), kubernetes: forReader(ofPlugin) });
}

/** The command that lists the backups of a run, in the program that its user has. */
export const LIST_COMMAND: Phrase = inEitherProgram('list', 'listBackups');

/** The command that tests the login and the store of a run, in the program that its user has. */
export const CHECK_COMMAND: Phrase = inEitherProgram('check', 'doctor');
