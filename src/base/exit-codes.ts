import { type FailureCode, FAILURES } from './failure.ts';

/** A program that has commands. */
export type CommandProgram = 'backup-executor' | 'kubectl openbao';

/** A code with several meanings has a list, so that each gets its own line. */
type Meanings = Readonly<Partial<Record<FailureCode, string | readonly string[]>>>;

/** The exit codes of one command. */
export interface CommandCodes {
  /** A command with subcommands has one entry for all of them. */
  readonly name: string;
  /** The only program that this entry is about; the default is both. */
  readonly only?: CommandProgram;
  /** Whether it serves only the operator, so that neither help nor manual lists it. */
  readonly isHidden?: true;
  /** What 0 means. */
  readonly success: string;
  /** Codes that it can end with, besides {@link CODES_OF_PROGRAM} and the keys of `own` and `also`. */
  readonly general?: readonly FailureCode[];
  /** Meanings in place of the general ones. */
  readonly own?: Meanings;
  /** Meanings in addition to the general ones. */
  readonly also?: Meanings;
  /** The program whose exit code it passes on, whichever that is. */
  readonly passesOn?: string;
  /** Sentences about several of its codes. */
  readonly note?: string;
}

/** The codes that every command of a program can end with. */
export const CODES_OF_PROGRAM: Readonly<Record<CommandProgram, readonly FailureCode[]>> = {
  'backup-executor': ['internal', 'config', 'interrupted'],
  'kubectl openbao': ['internal', 'config', 'interrupted', 'kubernetes-unreachable', 'kubernetes-refused'],
};

const REQUEST = ['server-unreachable', 'server-sealed', 'no-leader', 'server-forbidden', 'server-failed'] as const;
const SERVER = [...REQUEST, 'login-refused'] as const;
const STORE = [
  'store-unreachable',
  'store-login',
  'store-forbidden',
  'bucket-missing',
  'object-missing',
  'store-failed',
] as const;
const WRITE = ['object-exists', 'store-unproven'] as const;
const READ = [...STORE, 'snapshot-unproven', 'object-archived', 'not-a-backup'] as const;
/**
 * The codes of a command that opens a backup. They include those of a server: a sandbox is a server too, which takes
 * the backup and gives snapshots.
 */
const OPEN = [...READ, ...SERVER, 'yielded', 'restore-refused', 'rehearsal-failed', 'network-open'] as const;

const NO_KEYS = 'the seal or the unseal keys are missing, the unseal keys are wrong, or a sandbox cannot start';
const NO_USABLE_BACKUP = 'the store has backups, but none that can be used';
const FIRST_FAILED_TEST = 'If several tests fail, the code is that of the first.';

/**
 * The exit codes of each command, in the order of the manual. `docs/reference/exit-codes.md` and `help exit-codes` are
 * generated from this table and {@link FAILURES}.
 */
export const COMMAND_CODES: readonly CommandCodes[] = [
  {
    name: 'backup',
    success: 'the backup is stored and verified; for the plugin without --wait, its Job is created',
    general: [...SERVER, ...STORE, ...WRITE, 'yielded', 'snapshot-unproven', 'not-a-backup'],
    own: {
      'retention-failed': 'the backup is stored and verified, but retention or cleanup failed, or a rule is invalid',
      'backup-unusable': 'the backup is stored, but a restore of latest would not take it',
    },
    note:
      'With any code but 0 and 30, no backup was confirmed, and nothing was deleted. ' +
      'But if the plugin ends with 3, 50 or 51, its Job may still run.',
  },
  { name: 'list', success: 'the store was listed, even if it has no backup, or latest is refused', general: STORE },
  {
    name: 'verify',
    only: 'backup-executor',
    success: 'the backup is complete; with --all, at least one is, and none has failed',
    general: READ,
    also: { 'object-missing': 'with --all, no backup could be verified' },
    note: 'With --all, the code is 17 if any backup is damaged.',
  },
  {
    name: 'rehearse',
    only: 'backup-executor',
    success: 'the rehearsal has passed; without keys, or in a Job, the backup may have stayed sealed',
    general: [...OPEN, 'answers-differ'],
    note: 'With --upgrade-to, the code is 2 if the new program is older, or the old one is missing.',
    also: {
      config: 'the unseal keys are wrong, a sandbox cannot start, or the backup stayed sealed despite --secret',
      'rehearsal-failed': 'the sandbox lacks data or the value of --secret, or a mount or a policy does not work there',
    },
  },
  {
    name: 'rehearse',
    only: 'kubectl openbao',
    success: 'no answer differs',
    general: [...OPEN, 'answers-differ'],
    also: { config: 'the new version is older, or its image cannot be pulled' },
  },
  {
    name: 'browse',
    success: 'the backup has the path, which may be one secret, an empty engine, or a mount that cannot be listed',
    general: OPEN,
    also: {
      config: [NO_KEYS, 'the path is in a part of a mount that cannot be listed, and the backup may have it'],
      'server-sealed': 'the path is in a namespace that has its own seal',
      'server-forbidden': 'the token may list nothing there, whether or not the backup has the path',
      'server-failed': 'the path is in a namespace that was locked',
      'object-missing': 'the backup does not have the path',
    },
  },
  {
    name: 'changes',
    success: 'all backups of the period were read, and at least one has the path',
    general: OPEN,
    also: {
      config: [NO_KEYS, 'the path is a folder, or in a mount that cannot be listed'],
      'server-forbidden': 'the token may not read the path, whether or not a backup has it',
      'object-missing': 'no backup of the period has the path',
    },
    note: 'If some backups cannot be read, the code is that of the newest of them.',
  },
  {
    name: 'recover',
    success:
      'what was found is shown, or written as planned and read back; a warning may name an older backup with more, ' +
      'or changed items that were not overwritten',
    general: OPEN,
    own: {
      'object-exists': [
        'OpenBao has another key or role of that name, which is never replaced',
        'the one item that you named has changed since the backup, and --overwrite is missing',
      ],
      'object-missing': [
        'no backup has the path',
        'the value is in doubt, and nothing was written',
        'because of a deletion, some secrets are not back, or not with their last values',
        'there was nothing to write, but another backup may have more',
        'what was written is from a backup whose data a restore had discarded',
        'the backup lacks the private key of a CA',
      ],
    },
    also: {
      config: [
        NO_KEYS,
        'the path is of a kind that does not come back',
        'the sandbox is older than the backup',
        'a restriction would end, and --allow-lost-restrictions is missing',
      ],
      'server-sealed': 'the path is in a namespace that has its own seal',
      'server-forbidden': 'the token may not read or write some entries; the others are written',
      'server-failed': [
        'some entries were skipped or refused, cannot come back, or were read back differently; the others are written',
        'what is back does not work as before',
        'the path is in a namespace that was locked',
      ],
    },
    note: 'If 25 comes with a note instead of an error, and you have what you need, you are done.',
  },
  {
    name: 'compare',
    success: 'both sides were compared, whether or not they differ',
    general: OPEN,
    also: {
      config: [NO_KEYS, 'the keys do not open the live data'],
      'server-forbidden': 'the token may not read a snapshot',
      'rehearsal-failed': 'one side needs a sandbox, which would write the live data to disk',
    },
    note:
      'After 11, a restore would fail too. The plugin may report sealed servers as 12. ' +
      'With 12 or 16, the snapshot of the live data may have been aborted by a new leader or a slow transfer.',
  },
  {
    name: 'restore',
    only: 'backup-executor',
    success:
      'OpenBao accepted the snapshot, and the servers are back; ' +
      'with --dry-run, the checks have passed; in a partial restore, the cluster has what was asked for',
    general: [...SERVER, ...READ, ...WRITE, 'yielded', 'restore-unsettled', 'restore-dropped', 'network-open'],
    own: {
      'restore-refused': [
        'nothing was sent, because the backup does not fit the servers or the keys do not open it',
        'OpenBao or a proxy refused the snapshot, and the data is unchanged',
        'a partial restore changed nothing, because it found a place taken, a key that it would lose, ' +
          'or clients that write',
      ],
      'rehearsal-failed':
        'in a partial restore, the seal does not open the live data, or the sandbox fails on the merged data',
    },
    also: { config: 'it is not certain which backup is meant, or there is no terminal to ask on' },
    note: 'After 1, 3, 15 or 42, or if the error says so, the data may be replaced: check it before you try again.',
  },
  {
    name: 'restore',
    only: 'kubectl openbao',
    success:
      'the restore is Completed; without --wait, the OpenBaoRestore is created; ' +
      'or a partial restore has nothing to do, or is a dry run',
    general: STORE,
    own: {
      'restore-refused': 'the restore has Failed, for any cause; the data is unchanged',
      'restore-unsettled': 'the restore has ended as Unknown: the data may or may not be replaced',
    },
    also: { config: 'it is not certain which backup is meant, or there is no terminal to ask on' },
    note: 'If it ends with 3, 50 or 51 while it waits, the restore may continue.',
  },
  {
    name: 'copy',
    only: 'backup-executor',
    success: 'the backups are copied and verified; older ones in an archive tier may be left out',
    general: [...READ, ...WRITE],
    own: {
      'object-exists': 'the destination has another object, or a damaged copy, under the name of a backup',
      'retention-failed': 'retention in the destination failed',
    },
    also: { 'object-missing': 'the source has no backup' },
    note: 'A code can be about either store. If one backup cannot be copied, the others still are.',
  },
  {
    name: 'prune',
    only: 'backup-executor',
    success: 'the rules are applied; a hold or a lock of the store may have kept more',
    general: STORE,
    own: {
      'retention-failed': ['some backups could not be deleted', 'a pin names no backup, and nothing was deleted'],
    },
    also: { config: 'there is no rule, or the variables and --config name different stores' },
  },
  {
    name: 'check',
    only: 'backup-executor',
    success: 'no test has failed; there may be warnings',
    general: [...SERVER, ...READ, ...WRITE],
    own: { 'retention-failed': 'a pin names no backup', 'backup-unusable': NO_USABLE_BACKUP },
    note: FIRST_FAILED_TEST,
  },
  {
    name: 'doctor',
    only: 'kubectl openbao',
    success: 'no test has failed; there may be warnings',
    general: [...SERVER, ...READ, ...WRITE],
    also: {
      config: 'no test could run, the seal key has a problem, spec.backup is not applied, or a copy is failing',
      'object-missing': 'the newest backup is gone, or cannot be used',
    },
    note: FIRST_FAILED_TEST,
  },
  { name: 'generate-root', only: 'backup-executor', success: 'the token is in the file', general: REQUEST },
  {
    name: 'status',
    only: 'kubectl openbao',
    success: 'the status is shown, even if a cluster needs attention, or there is none',
  },
  {
    name: 'login',
    only: 'kubectl openbao',
    success: 'the shell or the command has ended with 0',
    general: SERVER,
    passesOn: 'the shell or the command',
    note: 'If a signal has ended that, the code is 128 plus its number.',
  },
  {
    name: 'logs',
    only: 'kubectl openbao',
    success: 'each kubectl logs has ended with 0',
    passesOn: 'kubectl logs',
    note: 'Of several, it takes the highest.',
  },
  {
    name: 'roll-back',
    only: 'kubectl openbao',
    success: 'the cluster runs the earlier version with the data of its backup, and has made a new backup',
    general: [...SERVER, ...OPEN, ...WRITE, 'yielded', 'backup-unusable'],
    own: { 'restore-unsettled': 'the cluster was created again, and is not ready with that backup' },
    also: { config: 'the version is not set back, the backup does not fit it, or you lack a permission' },
  },
  {
    name: 'rescue',
    only: 'kubectl openbao',
    success: 'the cluster has a leader, and is Ready',
    general: ['server-failed'],
    own: {
      'server-sealed': 'a leader serves the rescued data, but the cluster is not Ready: back up now',
      'no-leader': 'the survivors were restarted, and have elected no leader: keep all volumes',
    },
    also: { config: 'a rescue is not needed, or not safe' },
  },
  {
    name: 'seal-key',
    only: 'kubectl openbao',
    success: 'the keys are saved, loaded or rotated',
    own: { 'rehearsal-failed': 'the rotation has Failed: keep the key file and all backups' },
  },
  { name: 'card', only: 'kubectl openbao', success: 'the card is printed' },
  { name: 'report', only: 'kubectl openbao', success: 'the archive is written' },
  {
    name: 'check-isolation',
    only: 'backup-executor',
    isHidden: true,
    success: 'the store cannot be reached',
    general: [...STORE, 'network-open'],
  },
  {
    name: 'read-audit-devices',
    only: 'backup-executor',
    isHidden: true,
    success: 'the audit devices of the backup were read',
    general: OPEN,
  },
];

/** The entries of the commands of one program. */
export function commandCodesOf(program: CommandProgram): CommandCodes[] {
  return COMMAND_CODES.filter(({ only = program }) => only === program);
}

/** The failures that these commands can end with, in the order of their exit codes. */
export function failuresOf(program: CommandProgram, commands: readonly CommandCodes[]): FailureCode[] {
  const named = commands.flatMap(({ general = [], own, also }) => [...general, ...Object.keys({ ...own, ...also })]);
  const all = new Set([...CODES_OF_PROGRAM[program], ...named]);
  return (Object.keys(FAILURES) as FailureCode[]).filter((code) => all.has(code));
}

/** What is said about the codes of a command besides their meanings; empty if there is nothing. */
export function remarksOn({ passesOn, note }: CommandCodes): string {
  const passed = passesOn && `It passes on the exit code of ${passesOn}, which can be any number.`;
  return [passed, note].filter(Boolean).join(' ');
}
