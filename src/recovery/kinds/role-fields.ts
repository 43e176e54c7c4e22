/**
 * What the roles of all mounts share. Their stored form is not the API's, so only a sandbox gives a body that can be
 * written.
 */
import { isDeepStrictEqual } from 'node:util';
import { ROLES } from '../../archive/lasting-entries.ts';
import { UnreadableEntry, type Values } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { isRecord, parseExactJson } from '../../base/json.ts';
import type { ItemComparison, ItemSource } from './kind.ts';
import { textOf } from './stored-text.ts';

/** Whether a value is null or the zero of its type. Servers return null or an empty list for the same setting. */
export function isEmpty(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length === 0 : !value;
}

/** The fields that are set. Without the others, a field that a newer server adds is no change. */
export function withoutEmpty(fields: Values): Values {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => !isEmpty(value)));
}

/**
 * The stored roles of a mount, for `ItemKind.list`. A damaged one is listed too, so that it does not look deleted.
 * @param fieldsOf gives a stored role the names of the API, and leaves out what differs in a recovered role
 */
export async function listRoles(
  { storage }: ItemSource,
  fieldsOf: (stored: Values) => Values,
  folder = ROLES,
): Promise<Map<string, Values>> {
  const roles = new Map<string, Values>();
  for (const key of storage.keys.filter((each) => each.startsWith(folder))) {
    const stored = parseExactJson(await textOf(storage, key));
    roles.set(key.slice(folder.length), isRecord(stored) ? withoutEmpty(fieldsOf(stored)) : { damaged: true });
  }
  return roles;
}

/**
 * Reads a role, or a part of it, from the API of the sandbox.
 * @param path relative to the mount
 * @throws {UnreadableEntry} if the sandbox does not return it
 */
export async function readRole({ backup, namespace, mount }: ItemSource, path: string): Promise<Values> {
  if (backup.readApi === undefined) throw new Failure('internal', 'a role was read without a sandbox');
  const body = await backup.readApi(namespace + mount + path).catch((error: unknown) => {
    if (error instanceof Failure && ['server-failed', 'config'].includes(error.code)) return undefined;
    throw error;
  });
  if (body === undefined) throw new UnreadableEntry('the backup lists it, but the sandbox does not return it');
  return body;
}

/** The sorted names of the fields in which two bodies differ. An absent field equals an empty one. */
export function differingFields(one: Values, other: Values): string[] {
  const [first, second] = [withoutEmpty(one), withoutEmpty(other)];
  return Object.keys({ ...first, ...second })
    .filter((field) => !isDeepStrictEqual(first[field], second[field]))
    .sort();
}

/**
 * Holds the body of a role in a backup against that of the live server.
 * @param live undefined if it has no such role
 * @param secret the fields whose values are not shown
 */
export function compareFields(
  live: Values | undefined,
  backup: Values,
  secret: readonly string[] = [],
): ItemComparison {
  if (live === undefined) return { state: 'missing' };
  const show = (value: unknown): string => (value === undefined || value === null ? 'not set' : JSON.stringify(value));
  const details = differingFields(live, backup).map((field) =>
    secret.includes(field)
      ? `${field}: differs (not shown)`
      : `${field}: ${show(live[field])} now, ${show(backup[field])} in the backup`,
  );
  return details.length === 0 ? { state: 'same' } : { state: 'changed', found: live, details };
}

/** What a body has in the fields that another one names. */
export function fieldsIn(body: Values, named: Values): Values {
  return Object.fromEntries(Object.keys(named).map((field) => [field, body[field]]));
}
