import { withoutStop } from '../base/failure.ts';
import type { Setting } from './setting.ts';
import { formatPairs } from './setting-parsers.ts';
import type { Target } from './target.ts';
import {
  describeField,
  type TARGET_FIELDS,
  TARGET_ROWS,
  type TargetFieldName,
  type TargetRow,
  uncapitalize,
  valueAt,
} from './target-fields.ts';

/** The setting of a field, with the type of its value. */
type TargetSettings = {
  readonly [Name in TargetFieldName]: Setting<ReturnType<(typeof TARGET_FIELDS)[Name]['parse']>> & {
    readonly field: string;
  };
};

/** The flags and variables for the fields of a target. */
export const TARGET_SETTINGS = Object.fromEntries(
  TARGET_ROWS.map((row) => [row.name, settingOf(row)]),
) as TargetSettings;

function settingOf(row: TargetRow): Setting<unknown> {
  const { name, path, value, parse } = row;
  const shownDefault = row.fallback ?? String(row.default ?? '');
  return {
    flag: name.replace(/[A-Z]/g, '-$&').toLowerCase(),
    ...(value !== undefined && { value }),
    env: `BACKUP_${name.replace(/[A-Z]/g, '_$&').toUpperCase()}`,
    field: `spec.backup.target.${path}`,
    description: withoutStop(describeField(row)).split('. ').map(uncapitalize).join('; '),
    ...(shownDefault !== '' && { default: shownDefault }),
    parse,
  };
}

type Fields = Record<string, unknown>;
type FieldValue = string | number | boolean | Readonly<Record<string, string>>;

/** The target that settings describe, not validated yet. */
export function targetFrom(settings: Partial<Record<TargetFieldName, unknown>>): Fields {
  const target: Fields = {};
  for (const { name, path } of TARGET_ROWS) {
    const value = settings[name];
    if (value === undefined) continue;
    const [first = '', second] = path.split('.');
    target[first] = second === undefined ? value : { ...(target[first] as Fields), [second]: value };
  }
  return target;
}

/** The settings that describe a target, as texts; undefined where the target has no value. */
export function settingsFrom(target: Target): Record<TargetFieldName, string | undefined> {
  const settings = TARGET_ROWS.map(({ name, path }) => {
    const value = valueAt(target, path);
    return [name, value === undefined ? undefined : textOf(value as FieldValue)];
  });
  return Object.fromEntries(settings) as Record<TargetFieldName, string | undefined>;
}

/** The keys of a configuration file that describe a target. */
export function configFrom(target: Target): Record<string, string> {
  const entries = Object.entries(settingsFrom(target)).flatMap(([name, value]) =>
    value ? [[TARGET_SETTINGS[name as TargetFieldName].flag, value] as const] : [],
  );
  return Object.fromEntries(entries);
}

function textOf(value: FieldValue): string {
  return typeof value === 'object' ? formatPairs(value) : String(value);
}
