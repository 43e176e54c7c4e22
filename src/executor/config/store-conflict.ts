import { type SettingName, SETTINGS } from '../../api/settings.ts';
import { withoutSecrets } from '../../api/target.ts';
import { Failure } from '../../base/failure.ts';
import { trimSlashes } from '../../base/paths.ts';
import { shellWord } from '../../base/shell.ts';
import { TOOL_COMMANDS } from '../../printed/tools.ts';
import type { ConfiguredSettings } from './config-file.ts';

/** The settings that say which store is meant. */
const NAMING = [
  'provider',
  'endpoint',
  'azureStorageAccount',
  'azureContainer',
  'bucket',
  'pathPrefix',
] as const satisfies SettingName[];

/** A setting that names the store, in which a variable overrides the configuration file. */
interface Difference {
  readonly name: (typeof NAMING)[number];
  readonly ofVariable: string;
}

/**
 * The doubt if variables lead to another store than the configuration file, and no flag decides; undefined otherwise.
 * Variables may complete a file, unless both name a bucket: each then describes a whole store.
 * @param flags the settings of the command line
 */
export function storeConflict(
  file: { readonly path: string; readonly settings: ConfiguredSettings },
  env: NodeJS.ProcessEnv,
  flags: Readonly<Record<string, unknown>>,
): Failure | undefined {
  const buckets = ['bucket', 'azureContainer'] as const;
  const areWhole = buckets.some((name) => file.settings[name]) && buckets.some((name) => env[SETTINGS[name].env]);
  const differences = NAMING.flatMap((name): Difference[] => {
    const ofVariable = env[SETTINGS[name].env];
    const ofFile = file.settings[name]?.text ?? (areWhole ? (name === 'provider' ? 's3' : '') : undefined);
    if (flags[name] !== undefined || !ofVariable || ofFile === undefined) return [];
    return trimSlashes(ofVariable) === trimSlashes(ofFile) ? [] : [{ name, ofVariable }];
  });
  if (differences.length === 0) return undefined;
  const unset = TOOL_COMMANDS.unsetVariables({ names: differences.map(({ name }) => SETTINGS[name].env) });
  const used = differences
    .map(({ name, ofVariable }) => `--${SETTINGS[name].flag}=${shellWord(withoutSecrets(ofVariable))}`)
    .join(' ');
  return new Failure(
    'config',
    `the variables name another store than ${file.path}, and take precedence: the store is ${used}`,
    {
      hint: `If you mean that store, add these flags. For the store of the file, run: ${unset}`,
    },
  );
}
