import { type Command, Option } from 'commander';
import { exitCodesTopic, type HelpTopic, itemsOf } from '../../base/help.ts';
import { parseAsOf, parseTime } from '../../base/parse-time.ts';
import { parseDuration } from '../../base/units.ts';
import { globalOptions } from '../connection/global-flags.ts';

/** The flags of all commands: the plugin's own, and kubectl's. */
export function programOptions(): Option[] {
  return [
    new Option('-o, --output <format>', 'output format: text or json').choices(['text', 'json']).default('text'),
    new Option('-q, --quiet', 'print no progress; results, warnings and errors remain').conflicts('verbose'),
    new Option('--verbose', 'also log each request, and the causes of an error'),
    ...globalOptions(),
  ];
}

/** The pages of `help TOPIC`. */
export const TOPICS: readonly HelpTopic[] = [
  {
    name: 'global-flags',
    summary: 'flags of every command, such as --namespace and --output',
    details:
      'All other global flags of kubectl apply too, such as --as and --request-timeout: see kubectl options. ' +
      'So, unlike in ' +
      "backup-executor, -v is kubectl's log level, and --cluster is an entry of the kubeconfig.",
    items: () => itemsOf(programOptions().filter(({ hidden }) => !hidden)),
    examples: [
      {
        comment: 'List the backups of another context as JSON',
        command: 'kubectl openbao list --context east -n vault -q -o json',
      },
    ],
  },
  exitCodesTopic('kubectl openbao'),
];

/** The value of {@link asOfOption}. */
export interface AsOfFlag {
  readonly asOf?: string | undefined;
}

/** The option of commands that read backups. */
export function asOfOption(): Option {
  return new Option('--as-of <time>', 'read a versioned S3 bucket as it was then');
}

/**
 * `--as-of` as an argument for the executor.
 * @throws {Failure} `config` for a bad time, before a pod is started
 */
export function executorAsOfFlags({ asOf }: AsOfFlag): string[] {
  return asOf === undefined ? [] : [`--as-of=${parseAsOf(asOf, new Date()).toISOString()}`];
}

/** The flags that choose a backup for a command whose argument is a path. */
export interface BackupFlags {
  readonly before?: string | undefined;
  readonly backup?: string | undefined;
}

/**
 * `--before` and `--backup` as arguments for the executor.
 * @throws {Failure} `config` for a bad time, before a pod is started
 */
export function executorBackupFlags({ before, backup }: BackupFlags): string[] {
  return [
    ...(before === undefined ? [] : [`--before=${parseTime(before, '--before').toISOString()}`]),
    ...(backup === undefined ? [] : [`--backup=${backup}`]),
  ];
}

/** The flags of the commands that open a backup. */
export interface OpenFlags {
  readonly unsealKeysFile?: string | undefined;
  readonly sandbox?: boolean | undefined;
}

/** `--unseal-keys-file`. */
export function unsealKeysOption(): Option {
  return new Option(
    '--unseal-keys-file <path>',
    'for a Shamir seal: unseal keys, one to a line or as bao operator init printed them; default: ask',
  );
}

/** `--sandbox`. */
export function sandboxOption(): Option {
  return new Option('--sandbox', 'read the backup in a temporary OpenBao instead of decrypting it directly');
}

/** The value of {@link operatorNamespaceOption}. */
export interface OperatorFlags {
  readonly operatorNamespace: string;
}

/** `--operator-namespace`. */
export function operatorNamespaceOption(): Option {
  return new Option('--operator-namespace <name>', 'namespace of the operator').default('openbao-system');
}

/** The values of {@link addWaitOption}. */
export interface WaitFlag {
  readonly wait?: boolean;
  /** Milliseconds; without it there is no limit. */
  readonly waitLimit?: number | undefined;
}

/** Matches a duration after `--wait`. No cluster has such a name, since names of clusters begin with a letter. */
const DURATION = /^(\d[\d.]*(ms|[smhdw]))+$/;

/**
 * Adds `--wait`, with an optional duration. An optional value of Commander would also take the cluster in `--wait bao`.
 */
export function addWaitOption(command: Command, description: string): Command {
  const parseOptions = command.parseOptions.bind(command);
  command.parseOptions = (args) =>
    parseOptions(
      args.flatMap((arg, index) => {
        const isSeparate = args[index - 1] === '--wait' && DURATION.test(arg);
        const limit = isSeparate ? arg : /^--wait=(.*)/s.exec(arg)?.[1];
        if (limit === undefined) return [arg];
        command.setOptionValue('waitLimit', parseDuration(limit, '--wait'));
        return isSeparate ? [] : ['--wait'];
      }),
    );
  return command.option('--wait', `${description}; with --wait=30m, at most that long`);
}
