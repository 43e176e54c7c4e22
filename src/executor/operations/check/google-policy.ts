import type { Target } from '../../../api/target.ts';
import { CLOUD_COMMANDS } from '../../../printed/cloud.ts';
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
    `  ${CLOUD_COMMANDS.createGoogleRole({ role, permissions })}`,
    `  ${CLOUD_COMMANDS.bindGoogleRole({ bucket, role, expression })}`,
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
      : ['The permission of the store itself to use the KMS key:', `  ${CLOUD_COMMANDS.allowKmsKey({ kmsKey })}`]),
    ...(account === undefined
      ? []
      : [
          `The permission to act as ${account}, for the identity that logs in:`,
          `  ${CLOUD_COMMANDS.allowImpersonation({ account })}`,
        ]),
  ];
}
