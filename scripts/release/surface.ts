/**
 * Prints the public surface of this checkout: `node scripts/release/surface.ts > integration/released/surface.txt`.
 * Each release must keep that of the previous one.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { EVENTS } from '../../src/api/events.ts';
import { CLUSTER_CONDITIONS, TENANT_CONDITIONS } from '../../src/api/reasons.ts';
import { script } from '../script.ts';
import { surfaceOfCommands } from './surface-commands.ts';

const ROOT = join(import.meta.dirname, '../..');

/** A schema of a CRD, or of the chart's values, as far as it is read here. */
interface Schema {
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: boolean | Schema;
  readonly items?: Schema;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
}

/** A CustomResourceDefinition, as far as it is read here. */
export interface Crd {
  readonly spec: {
    readonly names: {
      readonly kind: string;
      readonly plural: string;
      readonly shortNames?: readonly string[];
    };
    readonly versions: readonly {
      readonly name: string;
      readonly additionalPrinterColumns?: readonly { readonly name: string; readonly priority?: number }[];
      readonly schema: { readonly openAPIV3Schema: Schema };
    }[];
  };
}

/** The allowed type and values at a path of a schema. */
interface Place {
  readonly type: string;
  /** Empty if any value of the type is allowed. */
  readonly values: readonly string[];
  readonly required: boolean;
}

const REQUIRED = ', required';

/**
 * A line for everything that a release promises: fields and their types, names and columns of kinds, values of the
 * chart, commands, flags and variables, exit codes, conditions with their reasons, events, metrics with their labels,
 * alerts.
 */
export async function readSurface(): Promise<string[]> {
  const [settings, exitCodes, metrics] = await Promise.all(['settings', 'exit-codes', 'metrics'].map(readTables));
  const crds = await Promise.all(['openbaoclusters', 'openbaorestores', 'openbaotenants'].map(readCrd));
  const values = JSON.parse(await readFile(join(ROOT, 'chart/values.schema.json'), 'utf8')) as Schema;
  return [
    ...crds.flatMap(surfaceOfCrd),
    ...placesIn('values', values),
    ...(settings ?? []).map(([flag, variable]) => `${flag}: ${variable}`),
    ...(await surfaceOfCommands()),
    ...Object.entries({ OpenBaoCluster: CLUSTER_CONDITIONS, OpenBaoTenant: TENANT_CONDITIONS }).flatMap(
      ([kind, conditions]) => reasonsOf(kind, conditions),
    ),
    ...Object.keys(EVENTS).map((reason) => `event ${reason}: reason`),
    // The tables of the commands repeat rows of the general one.
    ...new Set((exitCodes ?? []).map(([exit, code]) => `exit code ${exit} ${code}: failure`)),
    ...(metrics ?? []).flatMap(([name = '', type = '', labels = '']) =>
      name.startsWith('OpenBao')
        ? [`alert ${name}: fires`]
        : [
            `${name}: ${type}`,
            ...labels
              .split(', ')
              .filter(Boolean)
              .map((label) => `${name}{${label}}: label`),
          ],
    ),
  ];
}

/** The lines of the public surface for one kind: its names, columns and fields. */
export function surfaceOfCrd({ spec: { names, versions } }: Crd): string[] {
  const { kind, plural, shortNames = [] } = names;
  return [
    ...[plural, ...shortNames].map((name) => `kubectl get ${name}: ${kind}`),
    ...versions.flatMap((version) => columnsOf(plural, version)),
    ...versions.flatMap(({ name, schema }) => placesIn(`${kind}/${name}`, schema.openAPIV3Schema)),
  ];
}

/**
 * A line for each column of `kubectl get` with its position, since scripts read columns by their positions. The first
 * column is the name.
 */
function columnsOf(plural: string, version: Crd['spec']['versions'][number]): string[] {
  const wide = version.additionalPrinterColumns ?? [];
  const tables = { [plural]: wide.filter(({ priority = 0 }) => priority === 0), [`${plural} -o wide`]: wide };
  return Object.entries(tables).flatMap(([table, columns]) =>
    columns.map(({ name }, index) => `column ${name} of kubectl get ${table}: ${index + 2}`),
  );
}

/** What is missing or more restrictive in the current surface than in the released one. */
export function breaksIn(released: readonly string[], current: readonly string[]): string[] {
  const before = placesOf(released);
  const now = placesOf(current);
  const broken = [...before].flatMap(([name, was]) => {
    const is = now.get(name);
    if (is === undefined) return [`${name} is gone`];
    if (is.type !== was.type && is.type !== 'any') return [`${name} was ${was.type}, and is ${is.type}`];
    const refused =
      is.values.length > 0 && (was.values.length === 0 || was.values.some((value) => !is.values.includes(value)));
    return refused ? [`${name} takes only ${is.values.join(' or ')}`] : [];
  });
  const wasOptional = (name: string): boolean => {
    const was = before.get(name);
    return was === undefined ? before.has(parentOf(name)) : !was.required;
  };
  const demanded = [...now].filter(([name, { required }]) => required && wasOptional(name));
  return [...broken, ...demanded.map(([name]) => `${name} has become required`)];
}

function reasonsOf(kind: string, conditions: Readonly<Record<string, { readonly reasons: object }>>): string[] {
  return Object.entries(conditions).flatMap(([type, { reasons }]) =>
    Object.keys(reasons).map((reason) => `${kind} condition ${type} ${reason}: reason`),
  );
}

function placesIn(name: string, schema: Schema, required = false): string[] {
  const values = schema.enum === undefined ? '' : ` ${schema.enum.join('|')}`;
  return [
    `${name}: ${schema.type ?? 'any'}${values}${required ? REQUIRED : ''}`,
    ...partsOf(schema).flatMap(([part, inner, isNeeded]) => placesIn(`${name}.${part}`, inner, isNeeded)),
  ];
}

/** The children of a schema: fields, with whether they are required, list items, and map values. */
function partsOf(schema: Schema): [name: string, schema: Schema, required: boolean][] {
  const { properties = {}, required = [], items, additionalProperties = false } = schema;
  const others = schema['x-kubernetes-preserve-unknown-fields'] === true || additionalProperties;
  const parts = Object.entries(properties).map(([name, field]): [string, Schema, boolean] => {
    return [name, field, required.includes(name)];
  });
  if (items !== undefined) parts.push(['[]', items, false]);
  if (others !== false) parts.push(['*', others === true ? {} : others, false]);
  return parts;
}

function placesOf(surface: readonly string[]): Map<string, Place> {
  return new Map(
    surface.map((line) => {
      const [name = '', what = ''] = line.split(': ');
      const [type = '', values] = what.replace(REQUIRED, '').split(' ');
      return [name, { type, values: values?.split('|') ?? [], required: what.endsWith(REQUIRED) }];
    }),
  );
}

const parentOf = (name: string): string => name.slice(0, name.lastIndexOf('.'));

/** The rows of all tables of a reference page, without their heads. */
async function readTables(page: string): Promise<string[][]> {
  const lines = (await readFile(join(ROOT, `docs/reference/${page}.md`), 'utf8')).split('\n');
  return lines
    .filter((line, index) => line.startsWith('|') && !/^\| -/.test(line) && !/^\| -/.test(lines[index + 1] ?? ''))
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.replaceAll('`', '').trim()),
    );
}

/** The CRD in a template of the chart: what Helm fills in is left out. */
async function readCrd(plural: string): Promise<Crd> {
  const template = await readFile(join(ROOT, `chart/templates/crds/${plural}.yaml`), 'utf8');
  return parse(template.replaceAll(/\{\{.*?\}\}/g, '')) as Crd;
}

if (import.meta.main) {
  await script(async () => {
    process.stdout.write(`${(await readSurface()).join('\n')}\n`);
  });
}
