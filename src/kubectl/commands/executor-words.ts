import type { Command } from 'commander';
import { commandForUser } from '../../advice/actions.ts';
import type { Setting } from '../../api/setting.ts';
import { SETTINGS } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import { BAO } from '../../printed/bao.ts';
import { ACCEPTED } from '../../printed/kubectl.ts';

const STATUS = commandForUser('status', {});

/** What to do in Kubernetes in place of a command that only `backup-executor` has. */
const COMMANDS = new Map<string, Words>([
  ['verify', words`Each backup is verified as it is made, and again by spec.backup.rehearsal: see ${STATUS}.`],
  ['copy', words`Add the store to spec.backup.copies. ${STATUS} shows each copy.`],
  [
    'prune',
    words`Each backup applies spec.backup.retention. ${commandForUser('doctor', {})} shows what it would delete.`,
  ],
]);

const IN_SPEC = 'The plugin takes the store and the login from the OpenBaoCluster, which you name as an argument.';

/** For each command, what to do in place of the flags that only `backup-executor` has. */
const FLAGS: Readonly<Record<string, Readonly<Record<string, Words>>>> = {
  restore: {
    '--skip-backup': 'Apply an OpenBaoRestore with spec.preRestoreSnapshot: false.',
    '--test': 'To try a backup, start another cluster from it with spec.initFrom, or run the command rehearse.',
    '--take-over': "Leave it out: an OpenBaoRestore is always for the cluster's own servers.",
    '--token-file': 'Put the token into a Secret, and name that with --token-secret.',
  },
  recover: {
    '--token-file': `Set BAO_TOKEN, or run ${BAO.logIn()}.`,
    '--address': 'Set BAO_ADDR.',
    '--ca-file': 'Set BAO_CACERT.',
  },
};

/** Makes the program and its commands refuse the words that only `backup-executor` has with what to do instead. */
export function refuseExecutorWords(program: Command): void {
  afterParsing(program, ({ operands: [name = ''] }) => refuse(name, 'command', COMMANDS.get(name)));
  for (const command of program.commands.filter(({ commands }) => commands.length === 0)) {
    afterParsing(command, ({ unknown }) => {
      if (unknown.includes('--help') || unknown.includes('-h')) return;
      const [flag = ''] = unknown[0]?.split('=') ?? [];
      refuse(flag, 'flag', FLAGS[command.name()]?.[flag] ?? hintOnSetting(flag));
    });
  }
}

/**
 * Calls `check` once a command has parsed its options. Commander has no hook between its parsing and its error for an
 * unknown word.
 */
function afterParsing(command: Command, check: (parsed: ReturnType<Command['parseOptions']>) => void): void {
  const parseOptions = command.parseOptions.bind(command);
  command.parseOptions = (args) => {
    const parsed = parseOptions(args);
    check(parsed);
    return parsed;
  };
}

function hintOnSetting(given: string): Words | undefined {
  const { field } = Object.values<Setting<unknown>>(SETTINGS).find(({ flag }) => `--${flag}` === given) ?? {};
  if (field !== undefined) return `Set ${field} of the OpenBaoCluster.`;
  if (given === '--accepted-backup')
    return words`Annotate the OpenBaoCluster with ${ACCEPTED}: ${STATUS} prints the command.`;
  return ['--config', '--address', '--ca-file'].includes(given) ? IN_SPEC : undefined;
}

function refuse(word: string, kind: 'command' | 'flag', hint: Words | undefined): void {
  if (hint !== undefined)
    throw new Failure('config', `${word}: is a ${kind} of backup-executor, not of the plugin`, { hint });
}
