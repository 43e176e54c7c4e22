/** The commands of `az` and `gcloud` that we print. */
import { sh } from '../base/shell.ts';

/** One command on several lines. */
const continued = (...lines: readonly string[]): string => lines.join(' \\\n    ');

interface AzureAssignment {
  readonly role: string;
  readonly scope: string;
  readonly condition: string | undefined;
}
interface GoogleBinding {
  readonly bucket: string;
  readonly role: string;
  /** The condition in CEL, without commas: gcloud splits the condition at them. */
  readonly expression: string;
}

/**
 * The printed commands of `az` and `gcloud`. Words in capitals are for the reader to fill in. No emulator has the
 * clouds' permissions, so the cases in integration/printed/cloud.test.ts show only which arguments a shell passes on.
 */
export const CLOUD_COMMANDS = {
  createAzureRole: ({ definition }: { readonly definition: object }): string =>
    sh`az role definition create --role-definition ${JSON.stringify(definition)}`,
  assignAzureRole: ({ role, scope, condition }: AzureAssignment): string =>
    continued(
      sh`az role assignment create --assignee PRINCIPAL --role ${role}`,
      ...(condition === undefined ? [] : [sh`--condition-version 2.0 --condition ${condition}`]),
      sh`--scope ${scope}`,
    ),
  createGoogleRole: ({ role, permissions }: { readonly role: string; readonly permissions: string[] }): string =>
    continued(sh`gcloud iam roles create ${role} --project PROJECT`, sh`--permissions ${permissions.join()}`),
  bindGoogleRole: ({ bucket, role, expression }: GoogleBinding): string =>
    continued(
      sh`gcloud storage buckets add-iam-policy-binding ${`gs://${bucket}`}`,
      '--member serviceAccount:NAME@PROJECT.iam.gserviceaccount.com',
      sh`--role projects/PROJECT/roles/${role}`,
      sh`--condition ${`title=openbao-backups,expression=${expression}`}`,
    ),
  allowKmsKey: ({ kmsKey }: { readonly kmsKey: string }): string =>
    sh`gcloud storage service-agent --authorize-cmek ${kmsKey}`,
  allowImpersonation: ({ account }: { readonly account: string }): string =>
    continued(
      sh`gcloud iam service-accounts add-iam-policy-binding ${account}`,
      '--member MEMBER --role roles/iam.serviceAccountTokenCreator',
    ),
};
