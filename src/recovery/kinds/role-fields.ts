/**
 * What the roles of all mounts share. Their stored form is not the API's, so only a sandbox gives a body that can be
 * written.
 */
import { ROLES } from '../../archive/lasting-entries.ts';
import { isReadByOtherProduct, UnreadableEntry, type Values } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { isRecord, parseExactJson } from '../../base/json.ts';
import { describeBothValues, differingFields, withoutEmpty } from '../common/fields.ts';
import type { ItemComparison, ItemSource } from './kind.ts';
import { textOf } from './stored-text.ts';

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
  const details = differingFields(live, backup).map((field) =>
    secret.includes(field) ? `${field}: differs (not shown)` : describeBothValues(field, live, backup),
  );
  return details.length === 0 ? { state: 'same' } : { state: 'changed', found: live, details };
}

/**
 * For `ItemKind.lostFields`: what Vault has stored of a role, and a sandbox of OpenBao does not return.
 * @param stored as `list` has it
 * @param path relative to the mount
 */
export async function unreturnedFields(source: ItemSource, stored: Values, path: string): Promise<string[]> {
  if (!isReadByOtherProduct(source.backup)) return [];
  const body = await readRole(source, path);
  return Object.keys(stored).filter((field) => !(field in body));
}
