import * as z from 'zod';
import { trimSlashes } from '../base/paths.ts';
import { urlProblem } from '../base/urls.ts';
import { shaped, withRules, nonEmptyText } from './schema.ts';

/** Smallest part that S3 accepts, except for the last one: 5 MiB. */
export const MIN_PART_SIZE = 5 * 2 ** 20;
/** Largest part that every store accepts in one request: 100 MiB (older Azure accounts). */
export const MAX_PART_SIZE = 100 * 2 ** 20;

const NO_URL = 'is not a URL that begins with https:// or http://';

/** The error for a key with an encryption that uses none. */
export const KEY_WITHOUT_KMS =
  'AES256 does not use a kmsKey: remove it, or set serverSideEncryption to aws:kms';

function url(description: string): z.ZodURL {
  const schema = z
    .url({ protocol: /^https?$/, error: ({ input }) => urlProblem(String(input)) ?? NO_URL })
    .max(1_000);
  return withRules(schema, { rule: 'self.matches("^https?://[^/ ]+")', message: NO_URL }).describe(
    description,
  );
}

/** What S3 accepts in tags, and what is unambiguous in a flag. Azure does not accept `@`; its store checks that before it writes. */
const TAG_NAME = /^[A-Za-z0-9 +.:/_@-]{1,128}$/;
const TAG_VALUE = /^[A-Za-z0-9 +.:/_@=-]{0,256}$/;

const TAGS_SAY = 'names and values may contain letters, digits, spaces and + - . : / _ @';

function tags(description: string): z.ZodRecord<z.ZodString, z.ZodString> {
  const fits = ([name, value]: [string, string]): boolean => TAG_NAME.test(name) && TAG_VALUE.test(value);
  const schema = z
    .record(z.string(), z.string().max(256))
    .refine((given) => Object.keys(given).length <= 10, 'has more than 10 tags')
    .refine((given) => Object.entries(given).every(fits), TAGS_SAY)
    .meta({ description, maxProperties: 10 });
  return withRules(schema, {
    rule: `self.all(name, name.matches(r"${TAG_NAME.source}") && self[name].matches(r"${TAG_VALUE.source}"))`,
    message: TAGS_SAY,
  });
}

/**
 * Where backups go: `spec.backup.target` of an OpenBaoCluster and the flags of the executor.
 *
 * The default of every optional field is here and nowhere else.
 */
export const targetSchema = z.object({
  provider: z.enum(['s3', 'gcs', 'azure', 'file']).default('s3').describe('Kind of store.'),
  endpoint: url('URL of the service. Not needed for AWS, Google Cloud and Azure themselves.').optional(),
  bucket: nonEmptyText('Bucket (s3, gcs), container (azure), or absolute path of a folder (file).'),
  pathPrefix: z.string().max(500).default('').transform(trimSlashes).describe('Prefix of every object key.'),
  region: nonEmptyText('s3: region. A region in the credentials Secret takes precedence.').default(
    'us-east-1',
  ),
  usePathStyle: z
    .boolean()
    .default(false)
    .describe('s3: put the bucket in the path of the URL, as MinIO and most S3-compatible stores require.'),
  roleArn: nonEmptyText(
    's3: IAM role to assume with the web identity of the pod (IRSA). Cannot be combined with keys.',
  ).optional(),
  assumeRole: z
    .object({
      roleArn: nonEmptyText('IAM role to assume.'),
      externalId: nonEmptyText('External ID that the role requires.').optional(),
    })
    .optional()
    .describe(
      's3: role to assume with the keys in the Secret, with roleArn, or with the identity of the pod or node.',
    ),
  serverSideEncryption: z
    .enum(['AES256', 'aws:kms', 'aws:kms:dsse'])
    .optional()
    .describe(
      's3: encryption to request, if the bucket policy requires it. The default with kmsKey is aws:kms.',
    ),
  kmsKey: nonEmptyText(
    'Key with which the store encrypts backups: ID, ARN or alias (s3), projects/…/cryptoKeys/… (gcs).',
  ).optional(),
  storageClass: shaped(/^[A-Za-z0-9_.-]+$/, 'is not the name of a storage class, such as STANDARD_IA')
    .describe(
      'Storage class (s3, gcs) or access tier (azure) of snapshots: STANDARD_IA, NEARLINE, Cool. Manifests keep the default.',
    )
    .optional(),
  tags: tags('Tags for every new object, at most 10.').optional(),
  requesterPays: z
    .boolean()
    .default(false)
    .describe('s3: agree to pay for requests, as buckets with "Requester Pays" require.'),
  checksum: z
    .enum(['CRC32', 'MD5'])
    .default('CRC32')
    .describe(
      's3: set MD5 for stores that fail with newer checksums. It is used automatically if the store reports that it does not support CRC32.',
    ),
  proxy: url(
    'HTTP proxy for the store. If its URL contains a password, put it in the credentials Secret, as proxy.',
  ).optional(),
  gcs: z
    .object({
      project: nonEmptyText('Project to bill.').optional(),
      impersonateServiceAccount: nonEmptyText(
        'Email address of a service account to impersonate.',
      ).optional(),
    })
    .default({})
    .describe('Options of provider gcs.'),
  azure: z
    .object({
      storageAccount: nonEmptyText('Storage account. Required for this provider.').optional(),
      container: nonEmptyText('Container, instead of bucket.').optional(),
      encryptionScope: nonEmptyText(
        "Encryption scope for new objects. The default is the container's.",
      ).optional(),
    })
    .default({})
    .describe('Options of provider azure.'),
  partSize: z
    .int()
    .min(MIN_PART_SIZE, `must be at least ${MIN_PART_SIZE} (5 MiB), the smallest part that stores accept`)
    .max(MAX_PART_SIZE, `must be at most ${MAX_PART_SIZE} (100 MiB)`)
    .default(10 * 2 ** 20)
    .describe('Size of an uploaded part in bytes. A snapshot can have up to 10,000 parts.'),
  concurrency: z
    .int()
    .min(1, 'must be at least 1')
    .max(32, 'must be at most 32')
    .default(3)
    .describe(
      'Parts that are uploaded at the same time (s3, azure). The memory needed is about partSize × (concurrency + 1).',
    ),
});

/** A valid target with all defaults filled in. */
export type Target = z.output<typeof targetSchema>;
/** A target as a user writes it. */
export type TargetInput = z.input<typeof targetSchema>;
/** The kinds of store. */
export type Provider = Target['provider'];

/**
 * An endpoint that may be shown, without a password or signature. Those have no use in it: credentials are given separately.
 */
export function withoutSecrets(endpoint: string): string {
  return endpoint.replace(/[?#].*$/s, '').replace(/\/\/[^/]*@/, '//');
}
