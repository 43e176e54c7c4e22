/** The words of commands that a run prints for its user. */
import { type SettingName, SETTINGS, type Settings } from '../../api/settings.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { shortId } from '../../archive/short-id.ts';
import { trimSlashes } from '../../base/paths.ts';
import { shellWord } from '../../base/shell.ts';
import { withoutPassword } from '../../base/urls.ts';
import type { GivenFlags } from '../config/settings.ts';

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
