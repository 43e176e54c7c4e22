/** A JSON object. */
export type Json = Readonly<Record<string, unknown>>;

// In Jest's sandbox each use of a global is slow.
const { isArray } = Array;
const { entries, keys } = Object;

/** Whether a value is an object, and no list. */
export function isJson(value: unknown): value is Json {
  return typeof value === 'object' && value !== null && !isArray(value);
}

/** `base` after a merge patch: null removes a field, and a list takes the place of the one before. */
export function merged(base: object, patch: object): Json {
  const fields: Record<string, unknown> = { ...base };
  for (const [name, value] of entries(patch) as [string, unknown][]) {
    if (value === null) Reflect.deleteProperty(fields, name);
    else if (isJson(value)) fields[name] = merged(isJson(fields[name]) ? fields[name] : {}, value);
    else if (value !== undefined) fields[name] = value;
  }
  return fields;
}

/** Whether two values are the same JSON. A field that is undefined counts as missing. */
export function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (isArray(one) && isArray(other))
    return one.length === other.length && one.every((item, index) => isSame(item, other[index]));
  return (
    isJson(one) &&
    isJson(other) &&
    keys(one).every((name) => isSame(one[name], other[name])) &&
    keys(other).every((name) => name in one || other[name] === undefined)
  );
}

/** The value at a path of field names. */
export function valueAt(object: unknown, path: readonly string[]): unknown {
  return path.reduce((value, name) => (isJson(value) ? value[name] : undefined), object);
}
