import { crdOf, type KindDefinition } from '../../src/api/crd.ts';
import type { CelRule } from '../../src/api/schema.ts';

/** What the page reads of a schema in a CRD. */
interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: string | number | boolean | object;
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
  readonly 'x-kubernetes-validations'?: readonly CelRule[];
}
interface Crd {
  readonly spec: { readonly versions: readonly [{ readonly schema: { readonly openAPIV3Schema: Schema } }] };
}

/** The reference of a kind: a table for each object in it, with its validation rules. */
export function kindReference(definition: KindDefinition): string[] {
  const { kind, description, shortNames } = definition;
  const root = (crdOf(definition) as unknown as Crd).spec.versions[0].schema.openAPIV3Schema;
  const { spec = {}, status = {} } = root.properties ?? {};
  return [
    `## ${kind}`,
    `${description} For kubectl it is also ${shortNames.map((name) => `\`${name}\``).join(', ')}.`,
    ...rulesOf(root),
    ...sections(`${kind}.spec`, spec),
    ...sections(`${kind}.status`, status),
  ];
}

/** The table of an object, and those of the objects in it. */
function sections(path: string, schema: Schema): string[] {
  const fields = Object.entries(schema.properties ?? {});
  const rows = fields.map(([name, field]) => {
    const isRequired = schema.required?.includes(name) === true;
    return (
      `| \`${name}\` | ${typeOf(`${path}.${name}`, field)} | ${isRequired ? 'required' : standardOf(field)} | ` +
      `${cell(field.description ?? '')} |`
    );
  });
  return [
    `### ${path}`,
    ...(schema.description === undefined ? [] : [schema.description]),
    ['| field | type | default | description |', '| --- | --- | --- | --- |', ...rows].join('\n'),
    ...rulesOf(schema),
    ...fields.flatMap(([name, field]) => {
      const part = field.items ?? field;
      return hasSection(part) ? sections(`${path}.${name}`, part) : [];
    }),
  ];
}

const cell = (text: string): string => text.replaceAll('|', '\\|');

/** The messages of the validation rules. */
function rulesOf(schema: Schema): string[] {
  const rules = schema['x-kubernetes-validations'] ?? [];
  return rules.length === 0 ? [] : [rules.map(({ message }) => `- ${message.replaceAll('<', '\\<')}`).join('\n')];
}

function hasSection(schema: Schema): boolean {
  return schema.properties !== undefined && !isForeign(schema) && !isSecretRef(schema);
}

const isForeign = (schema: Schema): boolean => schema['x-kubernetes-preserve-unknown-fields'] === true;
const isSecretRef = ({ properties = {} }: Schema): boolean =>
  Object.keys(properties).every((name) => name === 'name' || name === 'namespace');

function typeOf(path: string, schema: Schema): string {
  if (schema.items !== undefined) return `list of ${typeOf(path, schema.items)}`;
  if (hasSection(schema)) return `[object](#${path.toLowerCase().replaceAll('.', '')})`;
  if (isForeign(schema)) return 'object';
  if (schema.properties !== undefined) return '`{name}`';
  if (schema.additionalProperties !== undefined) return 'map of strings';
  if (schema.enum !== undefined) return schema.enum.map((value) => `\`${String(value)}\``).join(', ');
  return (schema.type ?? 'any') + rangeOf(schema);
}

function rangeOf({ minimum, maximum }: Schema): string {
  if (maximum !== undefined) return `, ${minimum ?? ''} to ${maximum}`;
  return minimum === undefined ? '' : `, from ${minimum}`;
}

/** The default of a scalar; an object's defaults are in its own table. */
function standardOf({ default: standard }: Schema): string {
  return standard === undefined || standard === '' || typeof standard === 'object' ? '' : `\`${standard}\``;
}
