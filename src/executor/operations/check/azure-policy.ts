import type { Target } from '../../../api/target.ts';
import { CLOUD_COMMANDS } from '../../../printed/cloud.ts';
import type { Holder, PolicyForm } from './policy-form.ts';

const CONTAINERS = 'Microsoft.Storage/storageAccounts/blobServices/containers';
const BLOBS = `${CONTAINERS}/blobs`;

/** Commands of az that create a role, and assign it under a condition. */
export const AZURE_POLICY: PolicyForm = {
  grant: (target, folder, holder) => azureRole(target, folder, holder).join('\n'),
  limits: (_target, folder) => [
    ...(fitsCondition(folder)
      ? []
      : [
          "This prefix has a ' or \\, which no condition can name: the role opens the WHOLE container. " +
            'Choose another prefix.',
        ]),
    'Roles do not limit an account key, a connection string or a SAS token. ' +
      'With these, give each cluster its own storage account, or a SAS token for its own container.',
  ],
  toRead: 'the role Storage Blob Data Reader, with a condition for that folder',
};

/**
 * Whether a condition can name a folder. The strings of conditions have no escapes, and Azure takes a backslash in a
 * name for a slash.
 */
const fitsCondition = (folder: string): boolean => !/['\\]/.test(folder);

/**
 * The lines that create and assign a custom role. The built-in roles that write may delete the whole container, and no
 * condition limits that.
 */
function azureRole({ azure, bucket, tags }: Target, folder: string, holder: Holder): string[] {
  const role = `OpenBao Backup${holder === 'writer' ? ' Writer' : ''}${tags === undefined ? '' : ' With Tags'}`;
  const changes = ['write', ...(holder === 'writer' ? [] : ['delete']), ...(tags === undefined ? [] : ['tags/write'])];
  const definition = {
    Name: role,
    Actions: [`${CONTAINERS}/read`],
    DataActions: ['read', ...changes].map((verb) => `${BLOBS}/${verb}`),
    AssignableScopes: ['/subscriptions/SUBSCRIPTION'],
  };
  const scope =
    '/subscriptions/SUBSCRIPTION/resourceGroups/GROUP/providers/Microsoft.Storage/' +
    `storageAccounts/${azure.storageAccount ?? ''}/blobServices/default/containers/${azure.container ?? bucket}`;
  const condition = fitsCondition(folder) ? conditionFor(folder, changes) : undefined;
  return [
    `The custom role "${role}" on the container, and on nothing above it:`,
    `  ${CLOUD_COMMANDS.createAzureRole({ definition })}`,
    `  ${CLOUD_COMMANDS.assignAzureRole({ role, scope, condition })}`,
  ];
}

/**
 * The condition that limits a role to a folder. Azure knows the prefix of a listing, and the path of a blob in all
 * other requests.
 */
function conditionFor(folder: string, changes: readonly string[]): string {
  const is = (verb: string): string => `ActionMatches{'${BLOBS}/${verb}'}`;
  const listing = "SubOperationMatches{'Blob.List'}";
  const only = (actions: readonly string[], attribute: string): string =>
    `((${actions.map((action) => `!(${action})`).join(' AND ')}) OR (${attribute} StringStartsWith '${folder}'))`;
  return [
    only([`${is('read')} AND NOT ${listing}`, ...changes.map(is)], `@Resource[${BLOBS}:path]`),
    only([`${is('read')} AND ${listing}`], `@Request[${BLOBS}:prefix]`),
  ].join(' AND ');
}
