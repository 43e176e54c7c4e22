/** The fields of a request or a response, and how two sets of them differ. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Values } from '../../archive/opened-backup.ts';
import { isRecord } from '../../base/json.ts';

/** A list of strings, for which a server has null or nothing if it is empty. */
export const stringsSchema = z
  .array(z.string())
  .nullish()
  .transform((list) => list ?? []);

/** Whether a value is null or the zero of its type. Servers return null or an empty list for the same setting. */
export function isEmpty(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length === 0 : !value;
}

/** The fields that are set. Without the others, a field that a newer server adds is no change. */
export function withoutEmpty(fields: Values): Values {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => !isEmpty(value)));
}

/** What a body has in the fields that another one names. */
export function fieldsIn(body: Values, named: Values): Values {
  return Object.fromEntries(Object.keys(named).map((field) => [field, body[field]]));
}

/** The sorted names of the fields in which two bodies differ. An absent field equals an empty one. */
export function differingFields(one: Values, other: Values): string[] {
  const first = withoutEmpty(one);
  const second = withoutEmpty(other);
  return Object.keys({ ...first, ...second })
    .filter((field) => !isDeepStrictEqual(first[field], second[field]))
    .sort();
}

/** The value that resets a field of the same type. */
export function emptyLike(value: unknown): unknown {
  if (Array.isArray(value)) return [];
  if (isRecord(value)) return {};
  if (typeof value === 'string') return '';
  return typeof value === 'number' ? 0 : false;
}

/** A body without some fields. */
export function withoutFields(body: Values, fields: readonly string[]): Values {
  return Object.fromEntries(Object.entries(body).filter(([field]) => !fields.includes(field)));
}

/** Both values of a field, as a line for a plan. */
export function describeBothValues(field: string, live: Values, backup: Values): string {
  const show = (value: unknown): string => (value === undefined || value === null ? 'not set' : JSON.stringify(value));
  return `${field}: ${show(live[field])} now, ${show(backup[field])} in the backup`;
}
