import * as z from 'zod';
import {
  describeField,
  type TARGET_FIELDS,
  TARGET_GROUPS,
  TARGET_ROWS,
  type TargetFieldName,
} from './target-fields.ts';

export { MIN_PART_SIZE, type Provider } from './target-fields.ts';

type Fields = typeof TARGET_FIELDS;
type PathOf<Name extends TargetFieldName> = Fields[Name] extends { readonly path: infer Path } ? Path : Name;
type KeyBelow<Path, Prefix extends string> = Path extends `${Prefix}${infer Key}`
  ? Exclude<Key, `${string}.${string}`>
  : never;

/** The schemas of the fields directly below a prefix, such as `gcs.`. */
type Shape<Prefix extends string> = {
  -readonly [Name in TargetFieldName as KeyBelow<PathOf<Name>, Prefix>]: Fields[Name]['schema'];
};

function shapeBelow<Prefix extends string>(prefix: Prefix): Shape<Prefix> {
  const fields = TARGET_ROWS.flatMap((row) => {
    const key = row.path.slice(prefix.length);
    if (!row.path.startsWith(prefix) || key.includes('.')) return [];
    const fallback = row.fallback === undefined ? '' : ` The default is ${row.fallback}.`;
    return [[key, row.schema.describe(`${describeField(row)}${fallback}`)]];
  });
  return Object.fromEntries(fields) as Shape<Prefix>;
}

/**
 * Where backups go: `spec.backup.target` of an OpenBaoCluster and the flags of the executor. Its fields are in
 * target-fields.ts.
 */
export const targetSchema = z.object({
  ...shapeBelow(''),
  assumeRole: z.object(shapeBelow('assumeRole.')).optional().describe(TARGET_GROUPS.assumeRole),
  gcs: z.object(shapeBelow('gcs.')).default({}).describe(TARGET_GROUPS.gcs),
  azure: z.object(shapeBelow('azure.')).default({}).describe(TARGET_GROUPS.azure),
});

/** Default size of the parts of a copy. It is smaller than that of a backup, since two SDKs share 150 MiB of memory. */
export const COPY_PART_SIZE = 8 * 2 ** 20;

/** A valid target with all defaults filled in. */
export type Target = z.output<typeof targetSchema>;
/** A target as a user writes it. */
export type TargetInput = z.input<typeof targetSchema>;

/**
 * An endpoint that may be shown, without a password or signature. Those have no use in it: credentials are given
 * separately.
 */
export function withoutSecrets(endpoint: string): string {
  return endpoint.replace(/[?#].*$/s, '').replace(/\/\/[^/]*@/, '//');
}
