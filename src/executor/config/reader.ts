import { SETTINGS, type Setting, type SettingName } from '../../api/settings.ts';
import { KUBERNETES, type Reader, type SettingRef } from '../../base/words.ts';

const ENTRIES = Object.entries(SETTINGS) as [SettingName, Setting<unknown>][];

/** The setting that a text refers to. A block of fields stands for its first, as `assumeRole` does for `assumeRole.roleArn`. */
function find(ref: SettingRef): (typeof ENTRIES)[number] | undefined {
  if ('flag' in ref) return ENTRIES.find(([, { flag }]) => flag === ref.flag);
  const path = ref.field.startsWith('target.') ? `spec.backup.${ref.field}` : ref.field;
  return (
    ENTRIES.find(([, { field }]) => field === path) ??
    ENTRIES.find(([, { field }]) => field?.startsWith(`${path}.`))
  );
}

/** Somebody on a machine, who calls each setting by its flag. */
export const ON_COMMAND_LINE: Reader = {
  place: 'machine',
  nameOf: (ref) => {
    const [, setting] = find(ref) ?? [];
    return setting === undefined ? KUBERNETES.nameOf(ref) : `--${setting.flag}`;
  },
};
