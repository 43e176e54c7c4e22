import { parseObjectKey } from '../../archive/keys.ts';
import { isShortId, keysWithId } from '../../archive/short-id.ts';
import { parseTime } from '../../base/parse-time.ts';
import { EXECUTOR_COMMANDS } from '../../printed/executor.ts';
import { openRepository, type SourceSettings } from '../config/repository.ts';
import { type Fate, lastIntact } from '../repository/lost-backups.ts';
import { LATEST } from '../repository/select.ts';
import type { Command, CommandInput } from './command.ts';
import { flagWords, operandsIn, optionWords } from './command-words.ts';

type Input = CommandInput & { readonly settings: SourceSettings };

/** How to reach the backups that a command has missed, if the bucket has versions of them. Never rejects. */
export async function versionsHint(command: Command, input: Input): Promise<string | undefined> {
  const { asOf } = input.settings;
  const fates = await wantedFates(command, input).catch(() => []);
  const intact = lastIntact(fates);
  const [first] = fates;
  if (intact === undefined) {
    const isTooEarly = asOf !== undefined && first !== undefined && asOf.getTime() <= first.stored;
    return isTooEarly
      ? `${first.key} was stored at ${new Date(first.stored).toISOString()}: give a later time.`
      : undefined;
  }
  // An earlier time that the user has chosen may exclude forgeries that we cannot recognize.
  if (asOf !== undefined && wasThere(fates, intact.key, asOf)) return undefined;
  const time = intact.time.toISOString();
  const found = `Backups were deleted or overwritten from ${time} on, but the bucket has their versions.`;
  // In a Job, the command line is the operator's or the plugin's.
  if (input.settings.jobName !== undefined)
    return `${found} To use them, give the plugin --as-of=${time}, or an OpenBaoRestore source.asOf: '${time}'.`;
  return `${found} To use them, up to ${intact.key}, run:\n  ${commandLine(command, input, time)}`;
}

function wasThere(fates: readonly Fate[], wanted: string, time: Date): boolean {
  return fates.some(
    ({ key, stored, changes }) =>
      key === wanted && stored < time.getTime() && changes.every((each) => each >= time.getTime()),
  );
}

/** The fates of the backups that the command line can mean. */
async function wantedFates(command: Command, input: Input): Promise<Fate[]> {
  const { settings, options, signal } = input;
  const named = namesIn(command, input).filter((name) => name !== LATEST);
  const [location] = named.flatMap((name) => parseObjectKey(name) ?? []);
  if (named.length > 0 && location === undefined && !named.some(isShortId)) return [];
  await using repository = await openRepository({ ...settings, asOf: undefined });
  const fates = await (location === undefined ? repository : repository.at(location)).readFates(signal);
  if (named.length > 0) {
    const keys = fates.map(({ key }) => key);
    const wanted = named.flatMap((name) => (isShortId(name) ? keysWithId(name, keys) : name));
    return fates.filter(({ key }) => wanted.includes(key));
  }
  const before = typeof options.before === 'string' ? parseTime(options.before, '--before') : undefined;
  return fates.filter(({ key, stored }) => !key.includes('-pre-restore-') && !(stored >= Number(before)));
}

/** The backups that a command line names. */
function namesIn(command: Command, { argument, options }: Input): string[] {
  if (typeof options.backup === 'string') return [options.backup];
  return command.argument?.kind === 'path' ? [] : operandsIn(argument);
}

/** The user's command line with another `--as-of`. */
function commandLine(command: Command, { argument, options, flags = {} }: Input, time: string): string {
  return EXECUTOR_COMMANDS.readVersions({
    command: command.name,
    operands: operandsIn(argument),
    flags: [`--as-of=${time}`, ...optionWords(command, options), ...flagWords(flags)],
  });
}
