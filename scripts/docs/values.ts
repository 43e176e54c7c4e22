import { isMap, isScalar, parseDocument, type YAMLMap } from 'yaml';

/** One value of the chart. Its description is the comment above it in values.yaml. */
interface Value {
  readonly name: string;
  readonly description: string;
  readonly standard: unknown;
  /** What it is made of; empty for a single value, and for one whose fields belong to Kubernetes. */
  readonly parts: readonly Value[];
}

type Json = Record<string, unknown>;

/** Objects whose fields belong to Kubernetes, or to the user. */
const FOREIGN = new Set(['labels', 'podSecurityContext', 'resources', 'securityContext']);

/** Schemas of list entries, for lists where a wrong entry would cause an obscure template error. */
const ENTRIES: Readonly<Record<string, Json>> = {
  extraEnv: { type: 'object', required: ['name'], properties: { name: { type: 'string' } } },
};

/** Reads values.yaml. A value without a comment is an error. */
export function readValues(text: string): Value[] {
  const document = parseDocument(text);
  return valuesOf(document.contents as YAMLMap, document.toJS() as Json, document.commentBefore);
}

function valuesOf(map: YAMLMap, plain: Json, above: string | null | undefined): Value[] {
  return map.items.map(({ key, value }, index) => {
    if (!isScalar(key)) throw new Error('values.yaml: a name is not plain text');
    const name = String(key.value);
    // The parser gives the comment above the first name to the map.
    const comment = key.commentBefore ?? (index === 0 ? above : undefined);
    if (!comment) throw new Error(`values.yaml: ${name} has no comment that describes it`);
    const standard = plain[name];
    const isOurs = isMap(value) && !FOREIGN.has(name);
    return {
      name,
      description: comment.replaceAll(/\s*\n\s*/g, ' ').trim(),
      standard,
      parts: isOurs ? valuesOf(value, standard as Json, value.commentBefore) : [],
    };
  });
}

/** `values.schema.json`: Helm refuses a value that is not in it, so that a misspelt one is not ignored. */
export function valuesSchema(values: readonly Value[]): Json {
  const { properties } = objectOf(values) as { properties: Json };
  const enabled = {
    description: 'Not used here: a parent chart can use it as the condition of this dependency.',
    type: 'boolean',
  };
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Values of the chart openbao-operator',
    type: 'object',
    additionalProperties: false,
    properties: { ...properties, enabled },
  };
}

function objectOf(values: readonly Value[]): Json {
  const properties = values.map(({ name, description, standard, parts }): [string, Json] => {
    const schema = parts.length > 0 ? objectOf(parts) : schemaOf(name, standard);
    // Other charts have their own values there.
    const open = name === 'global' && { additionalProperties: true };
    return [name, { description, ...schema, ...open }];
  });
  return { type: 'object', additionalProperties: false, properties: Object.fromEntries(properties) };
}

function schemaOf(name: string, standard: unknown): Json {
  if (name === 'enabled' && standard === 'auto') return { anyOf: [{ type: 'boolean' }, { const: 'auto' }] };
  const items = ENTRIES[name];
  return { type: typeOf(standard), ...(items !== undefined && { items }) };
}

function typeOf(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  return typeof value === 'number' ? 'integer' : typeof value;
}

/** The rows of the reference page: each value that can be set, with its default. */
export function valueRows(values: readonly Value[], prefix = ''): string[] {
  return values.flatMap(({ name, description, standard, parts }) =>
    parts.length > 0
      ? valueRows(parts, `${prefix}${name}.`)
      : [`| \`${prefix}${name}\` | ${description} | ${standard === '' ? '' : `\`${JSON.stringify(standard)}\``} |`],
  );
}
