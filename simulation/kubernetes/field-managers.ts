import type { KubeObject } from '../../src/kube/object.ts';
import { isJson, isSame, type Json, merged, valueAt } from './json.ts';

/** Who writes, and how. */
export interface Writer {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  readonly subresource?: 'status' | undefined;
}

/** The fields that one writer owns. Each is its path, joined by {@link SEPARATOR}. A list is one field. */
export interface Ownership extends Writer {
  readonly time: string;
  readonly fields: ReadonlySet<string>;
}

const SEPARATOR = '\n';
const FINALIZERS = `metadata${SEPARATOR}finalizers`;
/** Matches the fields that identify an object, which belong to no writer. */
const UNOWNED = /^(apiVersion|kind|metadata\n(name|namespace|uid|resourceVersion|generation|creationTimestamp))$/;

const isWriter = (one: Writer, other: Writer): boolean =>
  one.manager === other.manager && one.operation === other.operation && one.subresource === other.subresource;

/** The paths of all fields that have no fields of their own. Each finalizer is a field. */
export function fieldsOf(object: Json, prefix = ''): string[] {
  return Object.entries(object).flatMap(([name, value]) => {
    const path = prefix + name;
    if (value === undefined || UNOWNED.test(path)) return [];
    if (path === FINALIZERS) return (value as string[]).map((finalizer) => path + SEPARATOR + finalizer);
    return isJson(value) && Object.keys(value).length > 0 ? fieldsOf(value, path + SEPARATOR) : [path];
  });
}

/**
 * An object after a server-side apply: a field that the writer had applied, and now leaves out, goes unless another
 * owns it.
 */
export function applied(before: Json, patch: Json, owners: readonly Ownership[], writer: Writer): Json {
  const wanted = new Set(fieldsOf(patch));
  const own = owners.find((owner) => isWriter(owner, writer));
  const left = [...(own?.fields.difference(wanted) ?? [])];
  const kept =
    left.length === 0 ? [] : [...wanted, ...owners.flatMap((owner) => (owner === own ? [] : [...owner.fields]))];
  const dropped = left.filter((field) => !kept.includes(field));
  const finalizers = new Set([...finalizersOf(before), ...finalizersOf(patch)]);
  for (const field of dropped) finalizers.delete(field.slice(FINALIZERS.length + 1));
  const rest = dropped.reduce((object, field) => without(object, unownedPart(field, kept)), before);
  return merged(merged(rest, patch), {
    metadata: { finalizers: finalizers.size > 0 ? [...finalizers] : null },
  });
}

function finalizersOf(object: Json): readonly string[] {
  return (valueAt(object, ['metadata', 'finalizers']) ?? []) as string[];
}

/** The path of the outermost object around a dropped field in which nobody owns anything. It goes with its defaults. */
function unownedPart(field: string, kept: readonly string[]): string[] {
  const names = field.split(SEPARATOR);
  const last = names.findIndex((_, index) => {
    const path = names.slice(0, index + 1).join(SEPARATOR);
    return path !== 'metadata' && !kept.some((other) => other === path || other.startsWith(path + SEPARATOR));
  });
  return names.slice(0, last + 1);
}

function without(object: Json, [name, ...rest]: readonly string[]): Json {
  if (name === undefined) return object;
  const { [name]: value, ...others } = object;
  if (rest.length === 0) return others;
  return isJson(value) ? { ...object, [name]: without(value, rest) } : object;
}

/**
 * The owners after a write. The writer takes over the fields that it has changed.
 * @param patch what was applied; undefined for another write
 */
export function ownersAfter(
  owners: readonly Ownership[],
  { before, now, patch }: { readonly before: Json; readonly now: Json; readonly patch?: Json | undefined },
  writer: Writer & { readonly time: string },
): Ownership[] {
  const changed = new Set(changedFields(before, now));
  const removed = new Set(removedFields(before, now));
  const own = owners.find((owner) => isWriter(owner, writer));
  const fields = new Set(
    patch === undefined ? [...(own?.fields.difference(removed) ?? []), ...changed] : fieldsOf(patch),
  );
  const others = owners
    .filter((owner) => owner !== own)
    .map((owner) => ({ ...owner, fields: owner.fields.difference(changed).difference(removed) }));
  const time = changed.size === 0 && own !== undefined ? own.time : writer.time;
  return [...others, { ...writer, time, fields }].filter((owner) => owner.fields.size > 0);
}

function changedFields(before: Json, now: Json, prefix = ''): string[] {
  return Object.entries(now).flatMap(([name, value]) => {
    const old = before[name];
    if (isSame(old, value)) return [];
    if (isJson(old) && isJson(value)) return changedFields(old, value, prefix + name + SEPARATOR);
    const known = new Set(prefix + name === FINALIZERS ? fieldsOf({ [name]: old }, prefix) : []);
    return fieldsOf({ [name]: value }, prefix).filter((field) => !known.has(field));
  });
}

function removedFields(before: Json, now: Json, prefix = ''): string[] {
  return Object.entries(before).flatMap(([name, old]) => {
    const value = now[name];
    if (old === value) return [];
    if (isJson(old) && isJson(value)) return removedFields(old, value, prefix + name + SEPARATOR);
    if (value !== undefined && prefix + name !== FINALIZERS) return [];
    const left = fieldsOf({ [name]: value }, prefix);
    return fieldsOf({ [name]: old }, prefix).filter((field) => !left.includes(field));
  });
}

/** The opposite of {@link managedFieldsOf}. */
export function ownersIn(entries: NonNullable<NonNullable<KubeObject['metadata']>['managedFields']>): Ownership[] {
  const pathsIn = (tree: Json): string[] =>
    Object.entries(tree).flatMap(([key, below]) => {
      const name = key.replace('f:', '');
      const paths = pathsIn(below as Json);
      return paths.length === 0 ? [name] : paths.map((path) => name + SEPARATOR + path);
    });
  return entries.map(({ manager = '', operation, subresource, time = '', fieldsV1 = {} }) => ({
    manager,
    operation: operation === 'Apply' ? operation : 'Update',
    subresource: subresource === 'status' ? subresource : undefined,
    time,
    fields: new Set(pathsIn(fieldsV1 as Json)),
  }));
}

/** `metadata.managedFields`. Clients read only the first level of the status, which is large. */
export function managedFieldsOf(owners: readonly Ownership[]): Json[] {
  return owners.map(({ fields, ...owner }) => {
    const fieldsV1: Record<string, object> = {};
    for (const field of fields) {
      const names = field.split(SEPARATOR, owner.subresource ? 1 : undefined);
      names.reduce((tree, name) => (tree[`f:${name}`] ??= {}) as typeof tree, fieldsV1);
    }
    return { ...owner, fieldsV1 };
  });
}
