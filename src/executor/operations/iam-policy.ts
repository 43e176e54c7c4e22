import type { Target } from '../../api/target.ts';

/**
 * The smallest policy with all permissions that backups use, for one target, in the form of its provider.
 * Provider `file` only needs permissions on the folder.
 */
export function smallestPolicy(target: Target): string {
  const { bucket, pathPrefix } = target;
  const below = pathPrefix === '' ? '' : `${pathPrefix}/`;
  switch (target.provider) {
    case 's3':
      return JSON.stringify(s3Policy(target, below), undefined, 2);
    case 'gcs':
      return [
        `A custom role with storage.objects.{create,get,list,delete}, bound on the bucket ${bucket}:`,
        '  gcloud iam roles create openbaoBackup --project PROJECT \\',
        '    --permissions storage.objects.create,storage.objects.get,storage.objects.list,storage.objects.delete',
        `  gcloud storage buckets add-iam-policy-binding gs://${bucket} \\`,
        '    --member serviceAccount:NAME@PROJECT.iam.gserviceaccount.com \\',
        '    --role projects/PROJECT/roles/openbaoBackup',
        ...googleExtras(target),
      ].join('\n');
    case 'azure': {
      // Only this one may write index tags.
      const role = target.tags === undefined ? 'Storage Blob Data Contributor' : 'Storage Blob Data Owner';
      return [
        `The role "${role}" on the container, and on nothing above it:`,
        `  az role assignment create --assignee PRINCIPAL --role "${role}" \\`,
        '    --scope /subscriptions/SUBSCRIPTION/resourceGroups/GROUP/providers/Microsoft.Storage/' +
          `storageAccounts/${target.azure.storageAccount ?? ''}/blobServices/default/containers/` +
          (target.azure.container ?? bucket),
      ].join('\n');
    }
    case 'file':
      return `Read, write and search permission on ${bucket} for the user of the process.`;
  }
}

/** Further grants for a KMS key and for impersonation. */
function googleExtras({ kmsKey, gcs }: Target): string[] {
  const account = gcs.impersonateServiceAccount;
  return [
    ...(kmsKey === undefined
      ? []
      : [
          'The permission of the store itself to use the key:',
          `  gcloud storage service-agent --authorize-cmek ${kmsKey}`,
        ]),
    ...(account === undefined
      ? []
      : [
          `The permission to act as ${account}, for the identity that logs in:`,
          `  gcloud iam service-accounts add-iam-policy-binding ${account} \\`,
          '    --member MEMBER --role roles/iam.serviceAccountTokenCreator',
        ]),
  ];
}

/** Other stores have regions in China too, and name all buckets as AWS does elsewhere. */
function isAws({ endpoint }: Target): boolean {
  return endpoint === undefined || /\.amazonaws\.com(\.cn)?$/.test(new URL(endpoint).hostname);
}

/** The partition of AWS that a region is in; each has its own ARNs. */
function partitionOf(target: Target): string {
  if (!isAws(target)) return 'aws';
  if (target.region.startsWith('cn-')) return 'aws-cn';
  return target.region.startsWith('us-gov-') ? 'aws-us-gov' : 'aws';
}

function s3Policy(target: Target, below: string): object {
  const arn = `arn:${partitionOf(target)}:s3:::${target.bucket}`;
  const writing = ['s3:PutObject', ...(target.tags === undefined ? [] : ['s3:PutObjectTagging'])];
  // Some stores, such as SeaweedFS, date an upload only by its parts.
  if (!isAws(target)) writing.push('s3:ListMultipartUploadParts');
  return {
    Version: '2012-10-17',
    Statement: [
      {
        Effect: 'Allow',
        Action: [...writing, 's3:AbortMultipartUpload', 's3:GetObject', 's3:DeleteObject'],
        Resource: `${arn}/${below}*`,
      },
      {
        Effect: 'Allow',
        Action: 's3:ListBucket',
        Resource: arn,
        ...(below === '' ? {} : { Condition: { StringLike: { 's3:prefix': `${below}*` } } }),
      },
      { Effect: 'Allow', Action: 's3:ListBucketMultipartUploads', Resource: arn },
      ...(target.kmsKey === undefined || !isAws(target) ? [] : [keyStatement(target, target.kmsKey)]),
    ],
  };
}

/** A key may be given by its ID, its alias, or the ARN of either; policies know ARNs of keys, and aliases as a condition. */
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
