/** How a run's messages name its settings. */
import { type Setting, type SettingName, SETTINGS } from '../../api/settings.ts';
import { type Audience, KUBERNETES, type SettingRef } from '../../base/words.ts';

/** Where a user has written a setting. */
export type SettingSource = 'flag' | 'variable' | 'file';

/** What a run was given. */
export interface Written {
  /** The source of each setting that was given. */
  readonly sources: Partial<Record<SettingName, SettingSource>>;
  /** The file of `--config`. */
  readonly config?: string | undefined;
  /** The file of `copy --to`. */
  readonly to?: string | undefined;
}

const ENTRIES = Object.entries(SETTINGS) as [SettingName, Setting<unknown>][];

/**
 * The settings that a text can mean. Several may share a field, and a block such as `assumeRole` stands for its fields.
 */
function settingsOf(ref: SettingRef): typeof ENTRIES {
  if ('flag' in ref) return ENTRIES.filter(([, { flag }]) => flag === ref.flag);
  const path = `.${ref.field}.`;
  const within = ENTRIES.filter(([, { field = '' }]) => `.${field}.`.includes(path));
  const exact = within.filter(([, { field = '' }]) => `.${field}.`.endsWith(path));
  return exact.length > 0 ? exact : within;
}

/** The settings that complete the bucket's name. One that is missing belongs in the file that has the bucket. */
const BESIDE_BUCKET: readonly SettingName[] = ['provider', 'pathPrefix'];

/** The reader of a run on a machine. A setting has the name that the user wrote, or else its flag. */
export function machineReader({ sources, config, to }: Written): Audience {
  const nameOf = (ref: SettingRef): string => {
    const candidates = settingsOf(ref);
    const found = candidates.find(([name]) => name in sources) ?? candidates[0];
    if (found === undefined) return KUBERNETES.nameOf(ref);
    const [name, { flag, env }] = found;
    const belongsInFile = BESIDE_BUCKET.includes(name) && sources.bucket === 'file';
    return { flag: `--${flag}`, variable: env, file: `${flag} in ${config}` }[
      sources[name] ?? (belongsInFile ? 'file' : 'flag')
    ];
  };
  const nameInDestination = (ref: SettingRef): string => {
    const [, setting] = settingsOf(ref)[0] ?? [];
    return setting === undefined ? nameOf(ref) : `${setting.flag} in ${to}`;
  };
  return { place: 'machine', nameOf, nameInDestination };
}

/** The reader of a Job. The target of a copy is not that in `spec.backup`. */
export const JOB_READER: Audience = {
  ...KUBERNETES,
  nameInDestination: (ref) => {
    const path = settingsOf(ref)[0]?.[1].field?.replace(/^spec\.backup\./, '');
    return path === undefined ? KUBERNETES.nameOf(ref) : `${path} of the copy`;
  },
};
