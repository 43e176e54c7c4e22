import { Option } from 'commander';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';

/** Values of kubectl's global flags by their long name, in the order given. */
export type GlobalFlags = Readonly<Record<string, readonly string[] | undefined>>;

/** Flags that need no value. */
const SWITCHES = ['disable-compression', 'insecure-skip-tls-verify', 'match-server-version', 'warnings-as-errors'];
/** Flags whose value is never printed. */
const SECRETS = ['token', 'password'];
/** What `kubectl options` lists. */
const NAMES = [
  ...['namespace', 'context', 'kubeconfig', 'cluster', 'user', 'server', 'username', ...SECRETS],
  ...['as', 'as-group', 'as-uid', 'as-user-extra', 'request-timeout', 'cache-dir', 'kuberc'],
  ...['certificate-authority', 'client-certificate', 'client-key', 'tls-server-name', ...SWITCHES],
  ...['v', 'vmodule', 'log-flush-frequency', 'profile', 'profile-output'],
];
const SHORT: Readonly<Record<string, string>> = { namespace: '-n, ', server: '-s, ', v: '-v, ' };
/** The flags that `--help` lists, with their placeholder and description. */
const HELP: Readonly<Record<string, readonly [string, string]>> = {
  namespace: ['name', 'namespace of the cluster; default: that of the context'],
  context: ['name', 'context of the kubeconfig'],
  kubeconfig: ['file', 'kubeconfig to use; default: KUBECONFIG, or ~/.kube/config'],
};

function optionFor(name: string): Option {
  const [placeholder = 'value', description] = HELP[name] ?? [];
  return new Option(`${SHORT[name] ?? ''}--${name} <${placeholder}>`, description)
    .argParser((value, earlier: readonly string[] | undefined) => [...(earlier ?? []), value])
    .hideHelp(description === undefined);
}

/** kubectl's global flags as options of the command line. */
export function globalOptions(): Option[] {
  return NAMES.map(optionFor);
}

/**
 * Rewrites the forms that kubectl accepts and Commander does not: a switch with an optional value, and `-n=name`.
 * @throws {Failure} `config` for `-v` without a level, as `backup-executor` takes it
 */
export function normalizeArguments(args: readonly string[]): string[] {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  return args.flatMap((arg, index) => {
    if (index >= end) return [arg];
    if (arg === '-v' && !/^\d+$/.test(args[index + 1] ?? ''))
      throw new Failure('config', "-v: is kubectl's log level, and needs a number", {
        hint: 'To log each request, use --verbose.',
      });
    if (SWITCHES.some((name) => arg === `--${name}`)) return [`${arg}=true`];
    return /^-[nsvo]=/.test(arg) ? [arg.slice(0, 2), arg.slice(3)] : [arg];
  });
}

/** Picks the global flags from the parsed {@link globalOptions}. */
export function globalFlagsIn(options: Readonly<Record<string, unknown>>): GlobalFlags {
  return Object.fromEntries(
    NAMES.map((name) => [name, options[optionFor(name).attributeName()] as string[] | undefined]),
  );
}

/** The value that counts for kubectl: the last one, unless it is empty. */
export function flagValue(flags: GlobalFlags, name: string): string | undefined {
  return flags[name]?.at(-1) || undefined;
}

/** The flags as arguments of kubectl. */
export function asArguments(flags: GlobalFlags): string[] {
  return Object.entries(flags).flatMap(([name, values = []]) => values.map((value) => `--${name}=${value}`));
}

/** The flags for a printed command: quoted for a shell, with a placeholder for each secret. */
export function asShellWords(flags: GlobalFlags): string[] {
  return Object.entries(flags).flatMap(([name, values = []]) =>
    values.map((value) => `--${name}=${SECRETS.includes(name) ? 'REDACTED' : shellWord(value)}`),
  );
}
