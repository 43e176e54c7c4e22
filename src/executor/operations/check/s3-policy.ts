import type { Target } from '../../../api/target.ts';
import { folderNames } from '../../../base/paths.ts';
import type { Holder, PolicyForm } from './policy-form.ts';

/** IAM policies in JSON, which stores compatible with S3 take too. */
export const S3_POLICY: PolicyForm = {
  grant: (target, folder, holder) => JSON.stringify(s3Policy(target, folder, holder), undefined, 2),
  limits: (target) => [
    'S3 cannot limit the list of unfinished uploads to a folder: it shows their names in the whole bucket.',
    ...(isAws(target)
      ? []
      : ['Objects named like the folder or its parents can be read, since on MinIO they hide the backups.']),
  ],
  toRead: 's3:GetObject on its objects, and s3:ListBucket with its prefix',
};

/**
 * Whether a target is at AWS itself. Other stores have regions in China too, and name all buckets as AWS does
 * elsewhere.
 */
function isAws({ endpoint }: Target): boolean {
  return endpoint === undefined || /\.amazonaws\.com(\.cn)?$/.test(new URL(endpoint).hostname);
}

/** The partition of AWS that a region is in; each has its own ARNs. */
function partitionOf(target: Target): string {
  if (!isAws(target)) return 'aws';
  if (target.region.startsWith('cn-')) return 'aws-cn';
  return target.region.startsWith('us-gov-') ? 'aws-us-gov' : 'aws';
}

function s3Policy(target: Target, folder: string, holder: Holder): object {
  const arn = `arn:${partitionOf(target)}:s3:::${target.bucket}`;
  const below = `${literal(folder)}*`;
  const onBucket = ['s3:ListBucketMultipartUploads', 's3:GetBucketVersioning', 's3:GetBucketObjectLockConfiguration'];
  return {
    Version: '2012-10-17',
    Statement: [
      { Effect: 'Allow', Action: objectActions(target, holder), Resource: `${arn}/${below}` },
      {
        Effect: 'Allow',
        Action: ['s3:ListBucket', ...(holder === 'prune' ? [] : ['s3:ListBucketVersions'])],
        Resource: arn,
        Condition: { StringLike: { 's3:prefix': below } },
      },
      ...(holder === 'prune' ? [] : [{ Effect: 'Allow', Action: onBucket, Resource: arn }]),
      ...(isAws(target) ? [] : [hiderStatement(arn, folder)]),
      ...(target.kmsKey === undefined || !isAws(target) ? [] : [keyStatement(target, target.kmsKey)]),
    ],
  };
}

/** A key in which wildcards and variables of policies stand for themselves. */
function literal(key: string): string {
  return key.replaceAll(/[*?]|\$(?=\{)/g, '${$&}');
}

/**
 * The statement that allows reading the objects named like the folder or its parents. On MinIO, such an object hides
 * the backups below it. Unless it can be read, the folder passes for unused.
 */
function hiderStatement(arn: string, folder: string): object {
  const Resource = folderNames(folder).map((key) => `${arn}/${literal(key)}`);
  return { Effect: 'Allow', Action: ['s3:GetObject'], Resource };
}

/**
 * The actions that a holder needs on objects. No holder may delete a version. `prune` writes small objects: its record,
 * the index and sidecars.
 */
function objectActions(target: Target, holder: Holder): string[] {
  const writing = ['s3:PutObject', ...(target.tags === undefined ? [] : ['s3:PutObjectTagging'])];
  if (holder === 'prune') return [...writing, 's3:GetObject', 's3:DeleteObject'];
  // Some stores, such as SeaweedFS, date an upload only by its parts.
  if (!isAws(target)) writing.push('s3:ListMultipartUploadParts');
  const deleting = holder === 'all' ? ['s3:DeleteObject'] : [];
  return [...writing, 's3:AbortMultipartUpload', 's3:GetObject', 's3:GetObjectVersion', ...deleting];
}

/**
 * The statement that allows using a KMS key. A key may be given by its ID, its alias, or the ARN of either; policies
 * know ARNs of keys, and aliases as a condition.
 */
function keyStatement(target: Target, key: string): object {
  const [, alias] = /(?:^|:)(alias\/.+)$/.exec(key) ?? [];
  const any = `arn:${partitionOf(target)}:kms:${target.region}:*:key/`;
  return {
    Effect: 'Allow',
    Action: ['kms:GenerateDataKey', 'kms:Decrypt'],
    Resource: alias !== undefined ? `${any}*` : key.startsWith('arn:') ? key : `${any}${key}`,
    ...(alias !== undefined && {
      Condition: { 'ForAnyValue:StringEquals': { 'kms:ResourceAliases': alias } },
    }),
  };
}
