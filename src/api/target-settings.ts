import { parseBytes } from '../base/units.ts';
import type { Setting } from './setting.ts';
import type { Target } from './target.ts';
import { formatPairs, pairs, text, wholeNumber, trueOrFalse } from './setting-parsers.ts';

/** The path of a target in an OpenBaoCluster. */
const TARGET = 'spec.backup.target.';

/** The settings that are fields of a target. */
export const TARGET_SETTINGS = {
  provider: {
    flag: 'provider',
    value: 'NAME',
    env: 'BACKUP_PROVIDER',
    field: 'spec.backup.target.provider',
    description: 's3, gcs, azure or file',
    default: 's3',
    parse: text,
  },
  endpoint: {
    flag: 'endpoint',
    value: 'URL',
    env: 'BACKUP_ENDPOINT',
    field: 'spec.backup.target.endpoint',
    description: 'URL of the store',
    default: "the provider's own",
    parse: text,
  },
  bucket: {
    flag: 'bucket',
    value: 'NAME',
    env: 'BACKUP_BUCKET',
    field: 'spec.backup.target.bucket',
    description: 'bucket or container; for provider file the path of a folder',
    parse: text,
  },
  pathPrefix: {
    flag: 'path-prefix',
    value: 'PREFIX',
    env: 'BACKUP_PATH_PREFIX',
    field: 'spec.backup.target.pathPrefix',
    description: 'prefix of every object key',
    parse: text,
  },
  region: {
    flag: 'region',
    value: 'NAME',
    env: 'BACKUP_REGION',
    field: 'spec.backup.target.region',
    description: 's3: region; one in the credentials takes precedence',
    default: 'us-east-1',
    parse: text,
  },
  usePathStyle: {
    flag: 'use-path-style',
    env: 'BACKUP_USE_PATH_STYLE',
    field: 'spec.backup.target.usePathStyle',
    description: 's3: put the bucket in the path of the URL, as MinIO requires',
    default: 'false',
    parse: trueOrFalse,
  },
  roleArn: {
    flag: 'role-arn',
    value: 'ARN',
    env: 'BACKUP_ROLE_ARN',
    field: 'spec.backup.target.roleArn',
    description: 's3: role to assume with the web identity of the pod',
    parse: text,
  },
  assumeRoleArn: {
    flag: 'assume-role-arn',
    value: 'ARN',
    env: 'BACKUP_ASSUME_ROLE_ARN',
    field: 'spec.backup.target.assumeRole.roleArn',
    description: 's3: role to assume with the keys, or with the identity of the pod or node',
    parse: text,
  },
  externalId: {
    flag: 'external-id',
    value: 'ID',
    env: 'BACKUP_EXTERNAL_ID',
    field: 'spec.backup.target.assumeRole.externalId',
    description: 's3: external ID that --assume-role-arn requires',
    parse: text,
  },
  serverSideEncryption: {
    flag: 'server-side-encryption',
    value: 'NAME',
    env: 'BACKUP_SERVER_SIDE_ENCRYPTION',
    field: 'spec.backup.target.serverSideEncryption',
    description: 's3: AES256, aws:kms or aws:kms:dsse',
    default: "the bucket's own; aws:kms with --kms-key",
    parse: text,
  },
  kmsKey: {
    flag: 'kms-key',
    value: 'KEY',
    env: 'BACKUP_KMS_KEY',
    field: 'spec.backup.target.kmsKey',
    description: 'key with which the store encrypts backups (s3, gcs)',
    default: "the bucket's own",
    parse: text,
  },
  storageClass: {
    flag: 'storage-class',
    value: 'NAME',
    env: 'BACKUP_STORAGE_CLASS',
    field: 'spec.backup.target.storageClass',
    description: 'storage class (s3, gcs) or access tier (azure) of snapshots',
    default: "the bucket's own",
    parse: text,
  },
  tags: {
    flag: 'tags',
    value: 'NAME=VALUE,…',
    env: 'BACKUP_TAGS',
    field: 'spec.backup.target.tags',
    description: 'tags for every new object',
    parse: pairs,
  },
  requesterPays: {
    flag: 'requester-pays',
    env: 'BACKUP_REQUESTER_PAYS',
    field: 'spec.backup.target.requesterPays',
    description: 's3: agree to pay for requests, as buckets with "Requester Pays" require',
    default: 'false',
    parse: trueOrFalse,
  },
  checksum: {
    flag: 'checksum',
    value: 'NAME',
    env: 'BACKUP_CHECKSUM',
    field: 'spec.backup.target.checksum',
    description: 's3: CRC32, or MD5 for stores that fail with newer checksums',
    default: 'CRC32; MD5 if the store reports that it does not support CRC32',
    parse: text,
  },
  proxy: {
    flag: 'proxy',
    value: 'URL',
    env: 'BACKUP_PROXY',
    field: 'spec.backup.target.proxy',
    description: 'HTTP proxy for the store, not for OpenBao; NO_PROXY lists exceptions',
    default: 'HTTPS_PROXY and HTTP_PROXY',
    parse: text,
  },
  gcsProject: {
    flag: 'gcs-project',
    value: 'ID',
    env: 'BACKUP_GCS_PROJECT',
    field: 'spec.backup.target.gcs.project',
    description: 'gcs: project to bill',
    parse: text,
  },
  gcsImpersonateServiceAccount: {
    flag: 'gcs-impersonate-service-account',
    value: 'EMAIL',
    env: 'BACKUP_GCS_IMPERSONATE_SERVICE_ACCOUNT',
    field: 'spec.backup.target.gcs.impersonateServiceAccount',
    description: 'gcs: service account to impersonate',
    parse: text,
  },
  azureStorageAccount: {
    flag: 'azure-storage-account',
    value: 'NAME',
    env: 'BACKUP_AZURE_STORAGE_ACCOUNT',
    field: 'spec.backup.target.azure.storageAccount',
    description: 'azure: storage account',
    parse: text,
  },
  azureContainer: {
    flag: 'azure-container',
    value: 'NAME',
    env: 'BACKUP_AZURE_CONTAINER',
    field: 'spec.backup.target.azure.container',
    description: 'azure: container',
    default: 'the bucket',
    parse: text,
  },
  azureEncryptionScope: {
    flag: 'azure-encryption-scope',
    value: 'NAME',
    env: 'BACKUP_AZURE_ENCRYPTION_SCOPE',
    field: 'spec.backup.target.azure.encryptionScope',
    description: 'azure: encryption scope for new objects',
    default: "the container's own",
    parse: text,
  },
  partSize: {
    flag: 'part-size',
    value: 'SIZE',
    env: 'BACKUP_PART_SIZE',
    field: 'spec.backup.target.partSize',
    description: 'size of one uploaded part, in bytes or like 16MiB',
    default: '10485760',
    parse: parseBytes,
  },
  concurrency: {
    flag: 'concurrency',
    value: 'N',
    env: 'BACKUP_CONCURRENCY',
    field: 'spec.backup.target.concurrency',
    description: 'parts that are uploaded at the same time (s3, azure)',
    default: '3',
    parse: wholeNumber,
  },
} as const satisfies Record<string, Setting<unknown> & { readonly field: string }>;

type TargetSettingName = keyof typeof TARGET_SETTINGS;

/** Each setting with its path in a target: a field, or a field of a group such as `azure`. */
const PLACES = Object.entries(TARGET_SETTINGS).map(([name, { field }]) => {
  const [first = '', second] = field.slice(TARGET.length).split('.');
  return { name: name as TargetSettingName, first, second };
});

type Fields = Record<string, unknown>;
type FieldValue = string | number | boolean | Readonly<Record<string, string>>;

/** The target that settings describe, not validated yet. */
export function targetFrom(settings: Partial<Record<TargetSettingName, unknown>>): Fields {
  const target: Fields = {};
  for (const { name, first, second } of PLACES) {
    const value = settings[name];
    if (value === undefined) continue;
    target[first] = second === undefined ? value : { ...(target[first] as Fields), [second]: value };
  }
  return target;
}

/** The settings that describe a target, as texts; undefined where the target has no value. */
export function settingsFrom(target: Target): Record<TargetSettingName, string | undefined> {
  const settings = PLACES.map(({ name, first, second }) => {
    const field = (target as Fields)[first];
    const value = second === undefined ? field : (field as Fields | undefined)?.[second];
    return [name, value === undefined ? undefined : textOf(value as FieldValue)];
  });
  return Object.fromEntries(settings) as Record<TargetSettingName, string | undefined>;
}

function textOf(value: FieldValue): string {
  return typeof value === 'object' ? formatPairs(value) : String(value);
}
