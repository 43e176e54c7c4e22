import { crdOf } from '../../../src/api/crd.ts';
import { KINDS } from '../../../src/api/kinds.ts';
import { isJson, isSame, type Json } from '../json.ts';

/** The parts of a CRD's schema that decide what is stored, and what is refused. */
export interface Schema {
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean';
  readonly default?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly required?: readonly string[];
  readonly maxProperties?: number;
  readonly items?: Schema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: string;
  readonly format?: 'date-time';
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
}

/** A value that does not fit its schema. */
export interface Fault {
  readonly path: string;
  readonly cause: 'unknown field' | 'wrong type' | 'Required value' | 'Invalid value' | 'Duplicate value';
}

/** The schemas by their kinds. Each is made at its first use, since that takes tens of milliseconds. */
const SCHEMAS = new Map<string, Schema>();
const ANYTHING: Schema = { 'x-kubernetes-preserve-unknown-fields': true };
const DATE_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i;

/** The schema of one of our custom resources; undefined for another kind. */
export function schemaOf(kind: string): Schema | undefined {
  const definition = KINDS.find((one) => one.kind === kind);
  if (definition !== undefined && !SCHEMAS.has(kind)) {
    const { spec } = crdOf(definition) as { spec: { versions: [{ schema: { openAPIV3Schema: Schema } }] } };
    const root = spec.versions[0].schema.openAPIV3Schema;
    SCHEMAS.set(kind, { ...root, properties: { ...root.properties, metadata: ANYTHING } });
  }
  return SCHEMAS.get(kind);
}

function schemaOfField(schema: Schema, name: string): Schema | undefined {
  const isOpen = schema['x-kubernetes-preserve-unknown-fields'];
  return schema.properties?.[name] ?? schema.additionalProperties ?? (isOpen ? ANYTHING : undefined);
}

/**
 * A value with its defaults, and without unknown fields.
 * @param old the stored value, whose parts need no second look
 */
export function conformed(value: unknown, schema: Schema, old?: unknown): unknown {
  if (value === old || schema === ANYTHING) return value;
  if (Array.isArray(value)) return value.map((item) => conformed(item, schema.items ?? ANYTHING));
  return isJson(value) ? conformedFields(value, schema, isJson(old) ? old : {}) : value;
}

function conformedFields(object: Json, schema: Schema, old: Json): Json {
  const fields: Record<string, unknown> = {};
  for (const name of Object.keys({ ...schema.properties, ...object })) {
    const inner = schemaOfField(schema, name);
    const given = object[name] ?? inner?.default;
    if (given !== undefined && inner !== undefined) fields[name] = conformed(given, inner, old[name]);
  }
  return fields;
}

/**
 * What does not fit a schema. Rules in CEL are not run.
 * @param old the stored value. Like the real server, this one accepts whatever has not changed.
 */
export function faultsIn(value: unknown, schema: Schema, old?: unknown, path = ''): Fault[] {
  if (value === undefined || value === null || schema === ANYTHING || isSame(value, old)) return [];
  if (!hasType(value, schema)) return [{ path, cause: 'wrong type' }];
  if (!isAllowed(value, schema)) return [{ path, cause: 'Invalid value' }];
  if (Array.isArray(value)) return faultsInItems(value, schema, old, path);
  return isJson(value) ? faultsInFields(value, schema, old, path) : [];
}

function faultsInItems(items: readonly unknown[], schema: Schema, old: unknown, path: string): Fault[] {
  const keys = schema['x-kubernetes-list-map-keys'];
  const keyOf = (item: unknown): unknown => keys?.map((key) => (item as Json)[key]).join() ?? item;
  const identities = items.map(keyOf);
  return items.flatMap((item, index): Fault[] => {
    const at = `${path}[${index}]`;
    if (keys && identities.indexOf(identities[index]) < index) return [{ path: at, cause: 'Duplicate value' }];
    const before: unknown =
      keys && Array.isArray(old) ? old.find((one) => keyOf(one) === identities[index]) : undefined;
    return faultsIn(item, schema.items ?? ANYTHING, before, at);
  });
}

function faultsInFields(object: Json, schema: Schema, old: unknown, path: string): Fault[] {
  const pathOf = (name: string): string => (path === '' ? name : `${path}.${name}`);
  const missing = (schema.required ?? []).filter((name) => object[name] === undefined);
  const inside = Object.entries(object).flatMap(([name, value]): Fault[] => {
    const inner = schemaOfField(schema, name);
    if (inner === undefined) return [{ path: pathOf(name), cause: 'unknown field' }];
    return faultsIn(value, inner, isJson(old) ? old[name] : undefined, pathOf(name));
  });
  return [...missing.map((name): Fault => ({ path: pathOf(name), cause: 'Required value' })), ...inside];
}

function hasType(value: unknown, { type }: Schema): boolean {
  if (type === 'integer') return Number.isInteger(value);
  return type === undefined || type === (Array.isArray(value) ? 'array' : typeof value);
}

function isAllowed(value: unknown, schema: Schema): boolean {
  if (schema.enum?.includes(value) === false) return false;
  if (typeof value === 'number') return isWithin(value, schema.minimum, schema.maximum);
  if (typeof value === 'string') return isAllowedText(value, schema);
  if (Array.isArray(value)) return isWithin(value.length, schema.minItems, schema.maxItems);
  return !isJson(value) || isWithin(Object.keys(value).length, 0, schema.maxProperties);
}

function isAllowedText(text: string, { minLength, maxLength, pattern, format }: Schema): boolean {
  return (
    isWithin(Array.from(text).length, minLength, maxLength) &&
    (pattern === undefined || new RegExp(pattern).test(text)) &&
    (format === undefined || DATE_TIME.test(text))
  );
}

function isWithin(number: number, least = -Infinity, most = Infinity): boolean {
  return number >= least && number <= most;
}
