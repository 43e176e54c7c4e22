import type { SplitPolicies } from '../../../api/protection.ts';
import type { Target } from '../../../api/target.ts';

/** Who a policy is for: backups with retention, backups that cannot delete, or a `prune` that runs elsewhere. */
type Holder = 'all' | 'writer' | 'prune';

/**
 * The smallest policy with all permissions that backups use, for one target, in the form of its provider.
 * Provider `file` only needs permissions on the folder.
 */
export function smallestPolicy(target: Target): string {
  return policyFor(target, 'all');
}

/** The same as two policies, so that bucket credentials stolen from backups cannot delete. In a folder, the permission to write includes that. */
export function splitPolicies(target: Target): SplitPolicies | undefined {
  if (target.provider === 'file') return undefined;
  return { writer: policyFor(target, 'writer'), prune: policyFor(target, 'prune') };
}

function policyFor(target: Target, holder: Holder): string {
  switch (target.provider) {
    case 's3':
      return JSON.stringify(s3Policy(target, holder), undefined, 2);
    case 'gcs':
      return [...googleRole(target, holder), ...googleExtras(target)].join('\n');
    case 'azure':
      return azureRole(target, holder).join('\n');
    case 'file':
      return `Read, write and search permission on ${target.bucket} for the user of the process.`;
  }
}

function googleRole({ bucket }: Target, holder: Holder): string[] {
  const role = { all: 'openbaoBackup', writer: 'openbaoBackupWriter', prune: 'openbaoBackupPrune' }[holder];
  const verbs = ['create', 'get', 'list', ...(holder === 'writer' ? [] : ['delete'])];
  const permissions = [
    ...verbs.map((verb) => `storage.objects.${verb}`),
    ...(holder === 'prune' ? [] : ['storage.buckets.get']),
  ];
  return [
    `A custom role with storage.objects.{${verbs.join()}}, bound on the bucket ${bucket}:`,
    `  gcloud iam roles create ${role} --project PROJECT \\`,
    `    --permissions ${permissions.join()}`,
    `  gcloud storage buckets add-iam-policy-binding gs://${bucket} \\`,
    '    --member serviceAccount:NAME@PROJECT.iam.gserviceaccount.com \\',
    `    --role projects/PROJECT/roles/${role}`,
  ];
}

const AZURE_CONTAINERS = 'Microsoft.Storage/storageAccounts/blobServices/containers';
const AZURE_WRITER = 'OpenBao Backup Writer';

function azureRole({ azure, bucket, tags }: Target, holder: Holder): string[] {
  // Of the built-in roles, only the owner may write index tags, and all that write may delete.
  const builtIn = tags === undefined ? 'Storage Blob Data Contributor' : 'Storage Blob Data Owner';
  const role = holder === 'writer' ? AZURE_WRITER : builtIn;
  const definition = {
    Name: AZURE_WRITER,
    Actions: [`${AZURE_CONTAINERS}/read`],
    DataActions: ['read', 'write', ...(tags === undefined ? [] : ['tags/write'])].map(
      (verb) => `${AZURE_CONTAINERS}/blobs/${verb}`,
    ),
    AssignableScopes: ['/subscriptions/SUBSCRIPTION'],
  };
  return [
    `The role "${role}" on the container, and on nothing above it:`,
    ...(holder === 'writer'
      ? [`  az role definition create --role-definition '${JSON.stringify(definition)}'`]
      : []),
    `  az role assignment create --assignee PRINCIPAL --role "${role}" \\`,
    '    --scope /subscriptions/SUBSCRIPTION/resourceGroups/GROUP/providers/Microsoft.Storage/' +
      `storageAccounts/${azure.storageAccount ?? ''}/blobServices/default/containers/${azure.container ?? bucket}`,
  ];
}

/** Further grants for a KMS key and for impersonation. */
function googleExtras({ kmsKey, gcs }: Target): string[] {
  const account = gcs.impersonateServiceAccount;
  return [
    ...(kmsKey === undefined
      ? []
      : [
          'The permission of the store itself to use the KMS key:',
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

function s3Policy(target: Target, holder: Holder): object {
  const arn = `arn:${partitionOf(target)}:s3:::${target.bucket}`;
  const below = target.pathPrefix === '' ? '' : `${target.pathPrefix}/`;
  const onBucket = [
    's3:ListBucketMultipartUploads',
    's3:GetBucketVersioning',
    's3:GetBucketObjectLockConfiguration',
  ];
  return {
    Version: '2012-10-17',
    Statement: [
      { Effect: 'Allow', Action: objectActions(target, holder), Resource: `${arn}/${below}*` },
      {
        Effect: 'Allow',
        Action: ['s3:ListBucket', ...(holder === 'prune' ? [] : ['s3:ListBucketVersions'])],
        Resource: arn,
        ...(below === '' ? {} : { Condition: { StringLike: { 's3:prefix': `${below}*` } } }),
      },
      ...(holder === 'prune' ? [] : [{ Effect: 'Allow', Action: onBucket, Resource: arn }]),
      ...(target.kmsKey === undefined || !isAws(target) ? [] : [keyStatement(target, target.kmsKey)]),
    ],
  };
}

/** No holder may delete a version. `prune` writes small objects: its record, the index and sidecars. */
function objectActions(target: Target, holder: Holder): string[] {
  const writing = ['s3:PutObject', ...(target.tags === undefined ? [] : ['s3:PutObjectTagging'])];
  if (holder === 'prune') return [...writing, 's3:GetObject', 's3:DeleteObject'];
  // Some stores, such as SeaweedFS, date an upload only by its parts.
  if (!isAws(target)) writing.push('s3:ListMultipartUploadParts');
  const deleting = holder === 'all' ? ['s3:DeleteObject'] : [];
  return [...writing, 's3:AbortMultipartUpload', 's3:GetObject', 's3:GetObjectVersion', ...deleting];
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
