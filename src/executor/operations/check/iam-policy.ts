import type { SplitPolicies } from '../../../api/protection.ts';
import type { Target } from '../../../api/target.ts';
import { type BackupLocation, clusterPrefix } from '../../../archive/keys.ts';
import { AZURE_POLICY } from './azure-policy.ts';
import { GOOGLE_POLICY } from './google-policy.ts';
import { S3_POLICY } from './s3-policy.ts';

/** The smallest policies for the backups of one cluster, in the form of their provider. */
export interface SmallestPolicies {
  /** All permissions that backups use. */
  readonly policy: string;
  /**
   * The permissions split into two policies, so that bucket credentials stolen from backups cannot delete. Absent for a
   * store that is a folder, where the permission to write includes deleting.
   */
  readonly policies?: SplitPolicies;
  /** Sentences about the limits of the policies. */
  readonly policyNotes?: readonly string[];
}

const FORMS = { s3: S3_POLICY, gcs: GOOGLE_POLICY, azure: AZURE_POLICY };

/**
 * The policies that grant a cluster its own folder, and not those of others in the same bucket.
 * @throws {Failure} `config` as {@link clusterPrefix}
 */
export function smallestPolicies(target: Target, location: BackupLocation): SmallestPolicies {
  if (target.provider === 'file')
    return { policy: `Read, write and search permission on ${target.bucket} for the user of the process.` };
  const { grant, limits, toRead } = FORMS[target.provider];
  const folder = clusterPrefix(location);
  return {
    policy: grant(target, folder, 'all'),
    policies: { writer: grant(target, folder, 'writer'), prune: grant(target, folder, 'prune') },
    policyNotes: [
      `These policies are for the folder ${folder}. ` +
        'Only credentials separate clusters in one bucket, so give each its own.',
      ...limits(target, folder),
      `A restore from another folder, as of another cluster or namespace, also needs ${toRead}.`,
    ],
  };
}
