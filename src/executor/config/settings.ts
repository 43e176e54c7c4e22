import { requireKnownRules, RETENTION_SETTING_NAMES } from '../../api/retention-settings.ts';
import { list } from '../../api/setting-parsers.ts';
import { type Setting, type SettingName, SETTINGS, type Settings } from '../../api/settings.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { byPlace, type Words, words } from '../../base/words.ts';
import type { ConfiguredSetting, ConfiguredSettings } from './config-file.ts';
import { withoutForeignVariables } from './foreign-variables.ts';
import type { SettingSource } from './reader.ts';
import { ambiguousAges, checkLimitNames, requireUsableCalendar } from './retention.ts';
import { storeConflict } from './store-conflict.ts';

/** Texts as they were given on the command line: `--part-size 16MiB` is `{ partSize: '16MiB' }`, a switch is `true`. */
export type GivenFlags = Readonly<Record<string, string | true | undefined>>;

/** The text of a setting, and where it was given. */
export interface GivenText extends ConfiguredSetting {
  readonly source: SettingSource;
}

/** Settings, and what the precedence of their sources hides. */
export type RunSettings = Settings & {
  /** The addresses of `--address`, else of the configuration file. Present only if `BAO_ADDR` is set too. */
  readonly namedAddress?: readonly string[];
};

/** The given settings, and the error of the first invalid one. */
export interface GivenSettings {
  /** The valid settings. */
  readonly settings: RunSettings;
  /** A `config` failure that names the flag, the variable, or the key of the configuration file. */
  readonly failure?: Failure;
  /** Set if only retention rules are invalid. Whatever deletes nothing can still be done. */
  readonly onlyRules?: true;
  /** What was ignored, or may be meant differently. */
  readonly warnings?: readonly Words[];
  /** Set if variables and the configuration file name different stores. `settings` has that of the variables. */
  readonly storeConflict?: Failure | undefined;
}

/** The settings that only say what is deleted. */
const RULES: ReadonlySet<string> = new Set([...RETENTION_SETTING_NAMES, 'abandonedAfter']);

/**
 * Settings from the command line, else from the environment, else from the configuration file. An empty variable counts
 * as not set.
 * @param onGiven receives the text of each valid setting, and where it was given
 * @param configName what errors call the option that names the file, if that is not `--config`
 */
export async function readSettings(
  flags: GivenFlags,
  variables: NodeJS.ProcessEnv,
  onGiven: (given: GivenText, setting: SettingName) => void = () => undefined,
  configName?: string,
): Promise<GivenSettings> {
  const { env, warnings: foreign } = withoutForeignVariables(variables);
  const warnings: Words[] = [...foreign];
  const settings: Partial<Record<SettingName, unknown>> = {};
  const failures: Failure[] = [];
  const ofRules: Failure[] = [];
  /** Keeps the error of one setting, so that the others can still be read. */
  const attempt = <T>(read: () => T, { isRule = false } = {}): T | undefined => {
    try {
      return read();
    } catch (error) {
      (isRule ? ofRules : failures).push(asFailure(error));
      return undefined;
    }
  };
  attempt(() => requireServerFlags(flags));
  const { file, option } = configFileOf(flags, env, configName);
  let configured: ConfiguredSettings = {};
  if (file !== '') {
    // Most runs have no file, and need not load the YAML parser.
    const { readConfigFile } = await import('./config-file.ts');
    configured = attempt(() => readConfigFile(file, option, (failure) => ofRules.push(failure))) ?? {};
  }
  for (const [name, setting] of Object.entries(SETTINGS) as [SettingName, Setting<unknown>][]) {
    const sources = sourcesOf(setting, flags[name], env, configured[name]);
    const value = attempt(() => valueOf(setting, sources), { isRule: RULES.has(name) });
    if (value === undefined) continue;
    settings[name] = value;
    for (const given of sources) onGiven(given, name);
  }
  if (settings.operatorRetention !== undefined) settings.retention ??= settings.operatorRetention;
  attempt(() => requireKnownRules(env), { isRule: true });
  warnings.push(...checkLimitNames(env), ...ambiguousAges(settings as Settings));
  attempt(() => requireUsableCalendar(settings as Settings), { isRule: true });
  const blocks = sourcesOf({ ...SETTINGS.retention, adds: true }, flags.retention, env, configured.retention);
  attempt(() => addPins(settings, blocks.slice(1)), { isRule: true });
  const named = namedAddressOf(flags, env, configured);
  return {
    settings: { ...(settings as Settings), ...named },
    ...firstOf(failures, ofRules),
    ...(warnings.length > 0 && { warnings }),
    storeConflict: storeConflict({ path: file, settings: configured }, env, flags),
  };
}

/**
 * Refuses an empty `--address` or `--config`, as an unset variable in a script leaves it. The run would fall back to
 * whichever server the shell names.
 */
function requireServerFlags(flags: GivenFlags): void {
  const empty = (['address', 'config'] as const).find((name) => flags[name] === '');
  if (empty !== undefined)
    throw new Failure('config', `--${empty}: is empty`, { hint: 'Give it a value, or leave it out.' });
}

/** Adds the pins of overridden `retention` blocks to the settings, since pins add up. */
function addPins(settings: { pinned?: unknown }, overridden: readonly ConfiguredSetting[]): void {
  const pins = overridden.flatMap(({ text, name }) => SETTINGS.retention.parse(text, name).pinned ?? []);
  if (pins.length > 0) settings.pinned = [settings.pinned ?? [], pins].flat();
}

function firstOf([failure]: readonly Failure[], [ofRule]: readonly Failure[]): Omit<GivenSettings, 'settings'> {
  if (failure !== undefined) return { failure };
  return ofRule === undefined ? {} : { failure: ofRule, onlyRules: true };
}

function namedAddressOf(
  flags: GivenFlags,
  env: NodeJS.ProcessEnv,
  configured: ConfiguredSettings,
): Pick<RunSettings, 'namedAddress'> {
  const named = givenText(SETTINGS.address, flags.address, {}) ?? configured.address;
  return named !== undefined && env.BAO_ADDR ? { namedAddress: list(named.text) } : {};
}

/** Where a setting is given. Only the first counts, unless they add up. */
function sourcesOf(
  setting: Setting<unknown>,
  onCommandLine: GivenFlags[string],
  env: NodeJS.ProcessEnv,
  configured: ConfiguredSetting | undefined,
): GivenText[] {
  const inFile = configured && ({ ...configured, source: 'file' } as const);
  const all = [givenText(setting, onCommandLine, {}), givenText(setting, undefined, env), inFile];
  return all.filter((each) => each !== undefined).slice(0, setting.adds ? undefined : 1);
}

function valueOf({ parse }: Setting<unknown>, sources: readonly ConfiguredSetting[]): unknown {
  const values = sources.map(({ text, name }) => parse(text, name));
  return values.length > 1 ? values.flat() : values[0];
}

/** The configuration file, which is empty if there is none, and what errors call the option that names it. */
function configFileOf(
  flags: GivenFlags,
  env: NodeJS.ProcessEnv,
  option: string | undefined,
): Record<'file' | 'option', string> {
  const { text = '', name = '' } = givenText(SETTINGS.config, flags.config, env) ?? {};
  return { file: text, option: option ?? name };
}

/** The text of a setting on the command line or in the environment, and what the user calls it there. */
function givenText(
  { flag, env: variable }: Setting<unknown>,
  onCommandLine: GivenFlags[string],
  env: NodeJS.ProcessEnv,
): GivenText | undefined {
  if (onCommandLine !== undefined) {
    return { text: onCommandLine === true ? 'true' : onCommandLine, name: `--${flag}`, source: 'flag' };
  }
  const text = env[variable];
  return text ? { text, name: variable, source: 'variable' } : undefined;
}

/**
 * The value of a setting that the command requires.
 * @throws {Failure} `config`, naming the flag, the variable and the field of an OpenBaoCluster
 */
export function requireSetting<K extends SettingName>(settings: Settings, name: K): NonNullable<Settings[K]> {
  const value = settings[name];
  if (value === undefined) throw missingSetting(name);
  return value;
}

/** The error for a missing setting, with how to set it. */
export function missingSetting(name: SettingName): Failure {
  const { flag, env, field, description }: Setting<unknown> = SETTINGS[name];
  const inCluster = byPlace({ kubernetes: field === undefined ? '' : `, or ${field} in an OpenBaoCluster` });
  return new Failure('config', `--${flag} is missing (${description})`, {
    hint: words`Set --${flag} or ${env}${inCluster}.`,
  });
}
