import { isMap, isScalar, isSeq, type Node, parseDocument, type Scalar, type YAMLMap } from 'yaml';
import { formatPairs, list, pairs } from '../../api/setting-parsers.ts';
import { type Setting, type SettingName, SETTINGS } from '../../api/settings.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { readDocument } from '../../base/named-file.ts';
import { requireShallowYaml } from '../../base/yaml-depth.ts';
import { EXECUTOR_COMMANDS } from '../../printed/executor.ts';
import { isMeantAsRule, nearestTo } from './misspelt-settings.ts';

/** The text of a setting in a configuration file, and what messages call it. */
export interface ConfiguredSetting {
  readonly text: string;
  readonly name: string;
}

/** The settings that a configuration file has. */
export type ConfiguredSettings = Partial<Record<SettingName, ConfiguredSetting>>;

/** Settings by their key: the flag without its dashes. */
const BY_KEY = new Map(
  (Object.entries(SETTINGS) as [SettingName, Setting<unknown>][])
    .filter(([name]) => name !== 'config')
    .map(([name, setting]) => [setting.flag, { name, setting }]),
);

/**
 * The settings in a configuration file, which is YAML or JSON. A key without a value counts as not set.
 * @param option the flag or variable that names the file
 * @param onInvalidRule receives the error of a retention rule, which hides none of the other settings
 * @throws {Failure} `config`, naming the file, the key and the fix
 */
export function readConfigFile(
  path: string,
  option: string,
  onInvalidRule: (failure: Failure) => void,
): ConfiguredSettings {
  const settings: ConfiguredSettings = {};
  for (const { key, value } of readMap(path, option).items) {
    const given = String(key);
    try {
      const known = BY_KEY.get(given);
      if (known === undefined) throw unknownKey(`${option}: ${path}`, given);
      const name = `${path}: ${given}`;
      const text = textOf(value, known.setting, name);
      if (text !== undefined) settings[known.name] = { text, name };
    } catch (error) {
      if (!isMeantAsRule(given)) throw error;
      onInvalidRule(asFailure(error));
    }
  }
  return settings;
}

function readMap(path: string, option: string): YAMLMap.Parsed {
  const text = plainSpaces(readDocument(path, option));
  requireShallowYaml(text, `${option}: ${path}`);
  const document = parseDocument(text);
  const [error] = document.errors;
  if (error !== undefined) {
    const [description = ''] = error.message.split(/:?\n/);
    throw new Failure('config', `${option}: ${path} is not valid YAML: ${description}`, {
      hint: 'Write one setting a line, such as "bucket: openbao-backups", and put a text with ": " or " #" in quotes.',
    });
  }
  const { contents } = document;
  if (!isMap(contents)) {
    throw new Failure('config', `${option}: ${path} has no settings`, {
      hint: 'Write one setting a line, such as "bucket: openbao-backups".',
    });
  }
  return contents;
}

/** Replaces other spaces and line breaks with the plain ones that YAML knows. Web pages and old editors put them in. */
function plainSpaces(text: string): string {
  return text.replace(/\r\n?/g, '\n').replace(/[\u00A0\u2007\u202F]/g, ' ');
}

/** The text that the flag would be given. */
function textOf(node: Node | null, setting: Setting<unknown>, name: string): string | undefined {
  const { parse, adds } = setting;
  if (node === null) return undefined;
  if (isScalar(node)) return scalarText(node);
  if (isSeq(node) && (adds || parse === list)) return listText(node, adds);
  if (isMap(node) && parse === pairs) return formatPairs(node.toJSON() as Record<string, string>);
  throw notSingle(node, name, setting);
}

function notSingle(node: Node, name: string, { flag, value }: Setting<unknown>): Failure {
  const what = isMap(node) ? 'has keys of its own' : 'is a list';
  return new Failure('config', `${name}: ${what}, but takes a single value${value ? ` (${value})` : ''}`, {
    hint: `Write it like "${flag}: …", on one line.`,
  });
}

/**
 * The items of a list, joined by commas. Undefined for an empty list of a setting that adds up, since it adds nothing.
 */
function listText(node: Node, adds: boolean | undefined): string | undefined {
  const text = list(String(node.toJSON())).join();
  return adds && text === '' ? undefined : text;
}

function scalarText({ value, source }: Scalar): string | undefined {
  if (value === null || value === '') return undefined;
  // As it was written: 007 is the name of a cluster, and not the number 7. A switch may be written True.
  return typeof value === 'boolean' ? String(value) : source;
}

function unknownKey(file: string, key: string): Failure {
  const nearest = nearestTo(key);
  const isSecret = /token|secret|password|access.?key|role.?id|(success|failure).?url/i.test(key);
  const hint = isSecret
    ? 'Secrets do not belong in this file: put them into files of their own (token-file, credentials-dir), ' +
      'or into variables.'
    : nearest === undefined
      ? `Keys are the flags without their dashes: ${EXECUTOR_COMMANDS.help({})} leads to them.`
      : `Write ${nearest}.`;
  return new Failure('config', `${file} has the unknown key "${key}"`, { hint });
}
