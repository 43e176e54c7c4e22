import type { Target } from '../../../api/target.ts';
import { shellWord } from '../../../base/shell.ts';
import type { Holder, PolicyForm } from './policy-form.ts';

/** Commands of gcloud that create a role, and bind it under a condition. */
export const GOOGLE_POLICY: PolicyForm = {
  grant: (target, folder, holder) => [...googleRole(target, folder, holder), ...googleExtras(target)].join('\n'),
  limits: () => [
    'Google cannot limit listing to a folder: the names and sizes of all objects in the bucket stay visible.',
    'The condition needs uniform bucket-level access. Without that, give each cluster its own bucket.',
  ],
  toRead: 'storage.objects.get on its objects',
};

function googleRole({ bucket }: Target, folder: string, holder: Holder): string[] {
  const role = { all: 'openbaoBackup', writer: 'openbaoBackupWriter', prune: 'openbaoBackupPrune' }[holder];
  const verbs = ['create', 'get', 'list', ...(holder === 'writer' ? [] : ['delete'])];
  const permissions = [
    ...verbs.map((verb) => `storage.objects.${verb}`),
    ...(holder === 'prune' ? [] : ['storage.buckets.get']),
  ];
  const resource = `projects/_/buckets/${bucket}`;
  // Google checks a listing against the bucket, and all else against the object.
  const expression = [
    `resource.name == ${celString(resource)}`,
    `resource.name.startsWith(${celString(`${resource}/objects/${folder}`)})`,
  ].join(' || ');
  return [
    `A custom role with storage.objects.{${verbs.join()}}, bound on the bucket ${bucket} for one folder:`,
    `  gcloud iam roles create ${role} --project PROJECT \\`,
    `    --permissions ${permissions.join()}`,
    `  gcloud storage buckets add-iam-policy-binding ${shellWord(`gs://${bucket}`)} \\`,
    '    --member serviceAccount:NAME@PROJECT.iam.gserviceaccount.com \\',
    `    --role projects/PROJECT/roles/${role} \\`,
    `    --condition ${shellWord(`title=openbao-backups,expression=${expression}`)}`,
  ];
}

/** A string of CEL. Commas are escaped too, since gcloud splits the condition at them. */
function celString(text: string): string {
  const escape = (char: string): string => `\\x${char.charCodeAt(0).toString(16)}`;
  return `"${text.replaceAll(/["\\,]/g, escape)}"`;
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
