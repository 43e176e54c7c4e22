/** The words of commands that a run prints for its user. */
import { RETENTION_SETTING_NAMES } from '../../api/retention-settings.ts';
import { type SettingName, SETTINGS, type Settings } from '../../api/settings.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { trimSlashes } from '../../base/paths.ts';
import { shellWord, shellWords } from '../../base/shell.ts';
import { withoutPassword } from '../../base/urls.ts';
import { type Audience } from '../../base/words.ts';
import { type CommandWithFlags } from '../../printed/executor.ts';
import { type SharedKubectlCommands, sharedKubectlCommands } from '../../printed/kubectl.ts';
import type { GivenFlags } from '../config/settings.ts';
import { type Command, LOCATION_SETTINGS, SANDBOX_SETTINGS, SERVER_SETTINGS, STORE_SETTINGS } from './command.ts';
import { type Options } from './options.ts';

/**
 * The settings of a command line as words for a shell, without passwords in URLs. A command that is printed for the
 * user has to repeat them, or it may reach another server or store.
 */
export function flagWords(flags: GivenFlags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    if (value === undefined) return [];
    const flag = `--${SETTINGS[name as SettingName].flag}`;
    return shellWord(value === true ? flag : `${flag}=${value.split(',').map(withoutPassword).join()}`);
  });
}

/**
 * What to call a backup in a command with these settings: its ID, if they name its folder, where an ID is looked up.
 */
export function nameIn({ pathPrefix = '', namespace = 'default', cluster }: Settings, key: string): string {
  const parts = parseObjectKey(key);
  const isOwn =
    parts?.pathPrefix === trimSlashes(pathPrefix) && parts.namespace === namespace && parts.cluster === cluster;
  return isOwn ? shortId(key) : key;
}

/** The name under which commander stores a flag, which is given without its dashes. */
export function camelCase(flag: string): string {
  return flag.replace(/-(\w)/g, (_dash, letter: string) => letter.toUpperCase());
}

/** Those of the given flags that another command takes too. */
export function flagsAmong(flags: GivenFlags, names: readonly string[]): GivenFlags {
  return Object.fromEntries(Object.entries(flags).filter(([name]) => names.includes(name)));
}

/** The operands of a command line, which a run gets as the lines of one argument. */
export function operandsIn(argument: string): string[] {
  return argument === '' ? [] : argument.split('\n');
}

/** Those of a command's own options that are given, as words for a shell. */
export function optionWords({ options: known = [] }: Command, options: Options): string[] {
  return known.flatMap(({ flags }) => {
    const name = flags.split(' ')[0] ?? '';
    const value = options[camelCase(name.slice(2)) as keyof Options];
    if (value === undefined || value === false) return [];
    return value === true ? name : [value].flat().map((each) => shellWord(`${name}=${each}`));
  });
}

/** The settings that lead a printed command to the same backups. */
export const OF_STORE = ['config', ...STORE_SETTINGS, ...LOCATION_SETTINGS] as const;

/** The settings of the commands that open backups, and talk to the servers. */
const WITH_KEYS = [...OF_STORE, 'origin', ...SERVER_SETTINGS, ...SANDBOX_SETTINGS] as const;

/** The settings that a hint repeats for each command. `prune` must keep all that the run would have kept. */
export const REPEATED_SETTINGS: Readonly<Record<CommandWithFlags, readonly SettingName[]>> = {
  list: [...OF_STORE, 'origin'],
  verify: OF_STORE,
  rehearse: [...OF_STORE, ...SANDBOX_SETTINGS],
  check: [...OF_STORE, 'origin', ...SERVER_SETTINGS],
  compare: WITH_KEYS,
  recover: WITH_KEYS,
  restore: WITH_KEYS,
  prune: [...OF_STORE, 'origin', 'address', ...RETENTION_SETTING_NAMES, 'acceptedBackup'],
};

/**
 * What completes the commands in the hints of a run on a machine.
 * @param destination the configuration file of a copy's destination
 */
export function flagsOfRun(
  flags: GivenFlags,
  destination?: string,
): Pick<Audience, 'flagsFor' | 'flagsForDestination'> {
  const flagsForDestination = (): string[] => flagWords({ config: destination });
  const flagsFor = (command: string): string[] =>
    // A copy can fill only its destination, and must never advise deleting in its source.
    command === 'prune' && destination !== undefined
      ? flagsForDestination()
      : flagWords(flagsAmong(flags, REPEATED_SETTINGS[command as CommandWithFlags]));
  return { flagsFor, flagsForDestination };
}

/** The flags of kubectl that lead to the cluster of a Job. */
export function flagsOfJob({ namespace = 'default' }: Settings): string[] {
  return shellWords({ namespace });
}

/** The commands that the user of a Job has. */
export function kubectlOfJob(settings: Settings): SharedKubectlCommands {
  return sharedKubectlCommands(flagsOfJob(settings));
}
