import type { Protection } from './protection.ts';
import type { ReportedResult } from './report.ts';

/** The lines of `check` and `doctor` about what protects the bucket. */
export function describeProtection(protection: Protection | undefined): string[] {
  if (protection === undefined) return [];
  const { needs, error } = protection;
  return [
    '',
    `Protection of the bucket: ${summaryOf(protection)}`,
    ...limitsOf(protection),
    ...(needs === undefined ? [] : [`  To see all of its protection, allow ${needs}.`]),
    ...(error === undefined ? [] : [`  ${error}`]),
  ];
}

function limitsOf({ kind, removable, blobsOnly }: Protection): string[] {
  if (kind === 'lock' && removable === undefined)
    return ['  The store does not report whether that policy is locked. Until it is, an administrator can lift it.'];
  if (blobsOnly !== true) return [];
  return [
    '  That does not cover the container, which the account key and Storage Blob Data Contributor may delete: turn on',
    '  soft delete for containers too. The account key can also switch soft delete off.',
  ];
}

function summaryOf({ kind, days, removable }: Protection): string {
  const period = days === undefined ? '' : ` of ${days} day${days === 1 ? '' : 's'}`;
  const lift = removable === true ? ', which an administrator can lift' : '';
  return {
    nothing: 'nothing. A deleted or overwritten backup is lost.',
    'soft-delete': `soft delete${period}, but no lock. A deleted backup can be undeleted.`,
    versions: 'versions, but no lock. A deleted backup stays until its version is deleted.',
    lock: `a lock${period}${lift}.`,
    unknown: 'unknown.',
  }[kind];
}

/** The lines of `check` and `doctor` with the policies for the store. */
export function describePolicies({ policy, policies, policyNotes }: ReportedResult): string[] {
  return [
    ...(typeof policy === 'string' ? ['', 'The smallest policy for all of it:', policy] : []),
    ...(policies === undefined
      ? []
      : [
          '',
          'Or, so that stolen bucket credentials cannot delete: this one for backups without retention,',
          policies.writer,
          '',
          'and this one for backup-executor prune when it runs elsewhere:',
          policies.prune,
        ]),
    ...(policyNotes === undefined ? [] : ['', ...policyNotes]),
  ];
}
