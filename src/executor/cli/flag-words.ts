import { SETTINGS, type SettingName } from '../../api/settings.ts';
import { shellWord } from '../../base/shell.ts';
import { withoutPassword } from '../../base/urls.ts';
import type { GivenFlags } from '../config/settings.ts';

/**
 * The settings of a command line as words for a shell, without passwords in URLs. A command that is printed for the user has to
 * repeat them, or it may reach another server or store.
 */
export function flagWords(flags: GivenFlags): string[] {
  return Object.entries(flags).flatMap(([name, value]) => {
    if (value === undefined) return [];
    const flag = `--${SETTINGS[name as SettingName].flag}`;
    return shellWord(value === true ? flag : `${flag}=${value.split(',').map(withoutPassword).join()}`);
  });
}
