import * as z from 'zod';
import { trimSlashes } from '../base/paths.ts';
import { parseBytes } from '../base/units.ts';
import { urlProblem } from '../base/urls.ts';
import { shaped, withRules } from './schema.ts';
import { NOT_PLAIN, pairs, plainName, text, trueOrFalse, wholeNumber } from './setting-parsers.ts';

/** The providers that pods can use: they have no folder that outlives them. */
export const CLOUD_PROVIDERS = ['s3', 'gcs', 'azure'] as const;
const PROVIDERS = [...CLOUD_PROVIDERS, 'file'] as const;

/** The kinds of store. */
export type Provider = (typeof PROVIDERS)[number];

/**
 * One field of a target. Its name in {@link TARGET_FIELDS} gives its flag and its variable: `kmsKey` is `--kms-key` and
 * `BACKUP_KMS_KEY`.
 */
export interface TargetField {
  /** Its path in the target, if it belongs to a group. Otherwise the path is its name. */
  readonly path?: `${keyof typeof TARGET_GROUPS}.${string}`;
  /** Type, limits and default. */
  readonly schema: z.ZodType;
  /** For the CRD and for `--help`. The providers and the default are added to it. */
  readonly description: string;
  /** What applies without a value, in words, if the schema has no default. */
  readonly fallback?: string;
  /** The placeholder in `--help`; none for a switch. */
  readonly value?: string;
  /** Converts the text of the flag or variable. */
  readonly parse: (text: string, name: string) => unknown;
  /**
   * The providers that support it; all if left out. With any other, a value that differs from the default is refused.
   */
  readonly providers?: readonly Provider[];
  /** What to set instead with another provider. */
  readonly instead?: Partial<Record<Provider, { readonly path: string; readonly to: string }>>;
  /** Whether its providers need it. */
  readonly required?: true;
  /** A value of another top-level field that it cannot be combined with. */
  readonly excludes?: { readonly path: string; readonly value: string; readonly message: string };
  /**
   * Only the executor refuses it with another provider. Stored objects may have that combination, and a CEL rule would
   * block their updates. Do not set this for a new field.
   */
  readonly withoutCelRule?: true;
}

/** Fields of a target that contain other fields. */
export const TARGET_GROUPS = {
  assumeRole: 's3: role to assume with the keys in the Secret, with roleArn, or with the identity of the pod or node.',
  gcs: 'Options of provider gcs.',
  azure: 'Options of provider azure.',
} as const;

/** Smallest part that S3 accepts, except for the last one: 5 MiB. */
export const MIN_PART_SIZE = 5 * 2 ** 20;
/** Largest part that every store accepts in one request: 100 MiB (older Azure accounts). */
const MAX_PART_SIZE = 100 * 2 ** 20;

const NO_URL = 'is not a URL that begins with https:// or http://';
const url = withRules(
  z.url({ protocol: /^https?$/, error: ({ input }) => urlProblem(String(input)) ?? NO_URL }).max(1_000),
  { rule: 'self.matches("^https?://[^/ ]+")', message: NO_URL },
);

/**
 * What S3 accepts in tags, and what is unambiguous in a flag. Azure does not accept `@`; its store checks that before
 * it writes.
 */
const TAG_NAME = /^[A-Za-z0-9 +.:/_@-]{1,128}$/;
const TAG_VALUE = /^[A-Za-z0-9 +.:/_@=-]{0,256}$/;
const INVALID_TAG = 'names and values may contain letters, digits, spaces and + - . : / _ @';
const tags = withRules(
  z
    .record(z.string(), z.string().max(256))
    .refine((given) => Object.keys(given).length <= 10, 'has more than 10 tags')
    .refine(
      (given) => Object.entries(given).every(([name, value]) => TAG_NAME.test(name) && TAG_VALUE.test(value)),
      INVALID_TAG,
    )
    .meta({ maxProperties: 10 }),
  {
    rule: `self.all(name, name.matches(r"${TAG_NAME.source}") && self[name].matches(r"${TAG_VALUE.source}"))`,
    message: INVALID_TAG,
  },
);

const nonEmpty = z.string().min(1, 'must not be empty');
const optionalText = { schema: nonEmpty.optional(), parse: text } as const;
/**
 * Adds the rule against control characters to a field that names the place of backups. Only the API server checks the
 * rule, so that a stored resource can report the problem.
 */
export const place = (schema: z.ZodString): z.ZodString =>
  withRules(schema, { rule: '!self.matches(r"\\p{Cc}")', message: NOT_PLAIN });
const toggle = { schema: z.boolean().default(false), parse: trueOrFalse } as const;

/**
 * All fields of a target. The schema (target.ts), the flags and variables (target-settings.ts), and the CEL rules and
 * the checks of providers (target-rules.ts) are derived from this table. A new field needs a row here, and its use in
 * the provider's store.
 */
export const TARGET_FIELDS = {
  provider: {
    schema: z.enum(PROVIDERS).default('s3'),
    description: 'Kind of store: s3, gcs, azure or file.',
    value: 'NAME',
    parse: text,
  },
  endpoint: {
    schema: url.optional(),
    description: 'URL of the store.',
    fallback: "the provider's own",
    value: 'URL',
    parse: text,
    providers: CLOUD_PROVIDERS,
  },
  bucket: {
    schema: nonEmpty,
    description: 'Bucket (s3, gcs), container (azure), or absolute path of a folder (file).',
    value: 'NAME',
    parse: plainName,
  },
  pathPrefix: {
    schema: place(z.string().max(500)).default('').transform(trimSlashes),
    description: 'Prefix of every object key.',
    value: 'PREFIX',
    parse: plainName,
  },
  region: {
    schema: nonEmpty.default('us-east-1'),
    description: 'Region. One in the credentials takes precedence.',
    value: 'NAME',
    parse: text,
    providers: ['s3'],
    withoutCelRule: true,
  },
  usePathStyle: {
    ...toggle,
    description: 'Put the bucket in the path of the URL, as MinIO and most S3-compatible stores require.',
    providers: ['s3'],
    withoutCelRule: true,
  },
  roleArn: {
    ...optionalText,
    description: 'IAM role to assume with the web identity of the pod (IRSA). Cannot be combined with keys.',
    value: 'ARN',
    providers: ['s3'],
  },
  assumeRoleArn: {
    path: 'assumeRole.roleArn',
    schema: nonEmpty,
    description: 'IAM role to assume with the keys, or with the identity of the pod or node.',
    value: 'ARN',
    parse: text,
    providers: ['s3'],
  },
  externalId: {
    ...optionalText,
    path: 'assumeRole.externalId',
    description: 'External ID that the assumed role requires.',
    value: 'ID',
    providers: ['s3'],
  },
  serverSideEncryption: {
    schema: z.enum(['AES256', 'aws:kms', 'aws:kms:dsse']).optional(),
    description: 'Encryption to request: AES256, aws:kms or aws:kms:dsse.',
    fallback: "the bucket's own, or aws:kms with a KMS key",
    value: 'NAME',
    parse: text,
    providers: ['s3'],
  },
  kmsKey: {
    ...optionalText,
    description: 'Key with which the store encrypts backups: ID, ARN or alias (s3), projects/…/cryptoKeys/… (gcs).',
    fallback: "the bucket's own",
    value: 'KEY',
    providers: ['s3', 'gcs'],
    instead: { azure: { path: 'azure.encryptionScope', to: 'a scope with that key' } },
    excludes: {
      path: 'serverSideEncryption',
      value: 'AES256',
      message: 'AES256 does not use a kmsKey: remove it, or set serverSideEncryption to aws:kms',
    },
  },
  storageClass: {
    schema: shaped(/^[A-Za-z0-9_.-]+$/, 'is not the name of a storage class, such as STANDARD_IA').optional(),
    description:
      'Storage class (s3, gcs) or access tier (azure) of snapshots, not of manifests: STANDARD_IA, NEARLINE, Cool.',
    fallback: "the bucket's own",
    value: 'NAME',
    parse: text,
    providers: CLOUD_PROVIDERS,
  },
  tags: {
    schema: tags.optional(),
    description: 'Tags for every new object, at most 10.',
    value: 'NAME=VALUE,…',
    parse: pairs,
    providers: ['s3', 'azure'],
    withoutCelRule: true,
  },
  requesterPays: {
    ...toggle,
    description: 'Agree to pay for requests, as buckets with "Requester Pays" require.',
    providers: ['s3'],
    instead: { gcs: { path: 'gcs.project', to: 'the project that pays' } },
    withoutCelRule: true,
  },
  checksum: {
    schema: z.enum(['CRC32', 'MD5']).default('CRC32'),
    description:
      'CRC32, or MD5 for stores that fail with newer checksums. ' +
      'MD5 is used automatically if the store reports that it does not support CRC32.',
    value: 'NAME',
    parse: text,
    providers: ['s3'],
    withoutCelRule: true,
  },
  proxy: {
    schema: url.optional(),
    description:
      'HTTP proxy for the store, not for OpenBao; NO_PROXY lists exceptions. ' +
      'A URL with a password belongs in the credentials, as proxy.',
    fallback: 'HTTPS_PROXY or HTTP_PROXY',
    value: 'URL',
    parse: text,
    providers: CLOUD_PROVIDERS,
  },
  gcsProject: {
    ...optionalText,
    path: 'gcs.project',
    description: 'Project to bill.',
    value: 'ID',
    providers: ['gcs'],
  },
  gcsImpersonateServiceAccount: {
    ...optionalText,
    path: 'gcs.impersonateServiceAccount',
    description: 'Email address of a service account to impersonate.',
    value: 'EMAIL',
    providers: ['gcs'],
  },
  azureStorageAccount: {
    schema: place(nonEmpty).optional(),
    parse: plainName,
    path: 'azure.storageAccount',
    description: 'Storage account. Required for this provider.',
    value: 'NAME',
    providers: ['azure'],
    required: true,
  },
  azureContainer: {
    schema: place(nonEmpty).optional(),
    parse: plainName,
    path: 'azure.container',
    description: 'Container.',
    fallback: 'the bucket',
    value: 'NAME',
    providers: ['azure'],
    withoutCelRule: true,
  },
  azureEncryptionScope: {
    ...optionalText,
    path: 'azure.encryptionScope',
    description: 'Encryption scope for new objects.',
    fallback: "the container's own",
    value: 'NAME',
    providers: ['azure'],
  },
  partSize: {
    schema: z
      .int()
      .min(MIN_PART_SIZE, `must be at least ${MIN_PART_SIZE} (5 MiB), the smallest part that stores accept`)
      .max(MAX_PART_SIZE, `must be at most ${MAX_PART_SIZE} (100 MiB)`)
      .default(10 * 2 ** 20),
    description:
      'Size of an uploaded part in bytes; the flag also takes units, like 16MiB. ' +
      'A very large snapshot gets larger parts.',
    value: 'SIZE',
    parse: parseBytes,
  },
  concurrency: {
    schema: z.int().min(1, 'must be at least 1').max(32, 'must be at most 32').default(3),
    description:
      'Parts that are uploaded at the same time (s3, azure). The memory needed is about partSize × (concurrency + 1).',
    value: 'N',
    parse: wholeNumber,
  },
} as const satisfies Record<string, TargetField>;

/** The name of a row of {@link TARGET_FIELDS}, which is also that of its setting. */
export type TargetFieldName = keyof typeof TARGET_FIELDS;

/** A row of {@link TARGET_FIELDS} with what follows from it. */
export interface TargetRow extends Omit<TargetField, 'path'> {
  readonly name: TargetFieldName;
  readonly path: string;
  /** The default of the schema; undefined if it has none. */
  readonly default: string | number | boolean | undefined;
}

/** The rows of {@link TARGET_FIELDS}, in order. */
export const TARGET_ROWS: readonly TargetRow[] = Object.entries<TargetField>(TARGET_FIELDS).map(([name, field]) => ({
  ...field,
  name: name as TargetFieldName,
  path: field.path ?? name,
  default: field.schema.safeParse(undefined).data as TargetRow['default'],
}));

/** The value at a path such as `azure.container`; undefined if the target has none. */
export function valueAt(target: object, path: string): unknown {
  return path
    .split('.')
    .reduce<unknown>((group, name) => (group as Record<string, unknown> | undefined)?.[name], target);
}

/** The description of a field, after its providers unless all cloud providers support it: `s3: region.` */
export function describeField({ description, providers = PROVIDERS }: TargetRow): string {
  const isCommon = CLOUD_PROVIDERS.every((provider) => providers.includes(provider));
  return isCommon ? description : `${providers.join(', ')}: ${uncapitalize(description)}`;
}

/** A text with a small first letter, unless it begins with an abbreviation. */
export function uncapitalize(sentence: string): string {
  return sentence.replace(/^[A-Z](?=[a-z ])/, (letter) => letter.toLowerCase());
}
