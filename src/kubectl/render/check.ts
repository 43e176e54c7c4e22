import { describeFinding, VERDICTS } from '../../api/describe-finding.ts';
import { describePolicies, describeProtection } from '../../api/describe-protection.ts';
import type { Inventory, ReportedResult } from '../../api/report.ts';
import { describeWouldDelete } from '../../api/would-delete.ts';
import { sentence } from '../../base/failure.ts';
import { printable } from '../../base/layout.ts';
import { toned, type Words, words } from '../../base/words.ts';
import type { CopyCheck } from '../jobs/check.ts';

/** The line of `doctor` about a Job that has failed without findings. */
export function describeFailedCheck(failure: NonNullable<CopyCheck['failure']>): Words {
  return words`${VERDICTS.failed}${sentence(failure)}`;
}

/**
 * Formats the report of `backup-executor check`: its findings, the backups in the bucket, its protection, and policies.
 */
export function describeCheck(report: ReportedResult): Words[] {
  return [
    ...findingsIn(report),
    ...inventoryIn(report.inventory),
    ...describeWouldDelete(report.wouldDelete).map(printable),
    ...describeProtection(report.protection).map(printable),
    ...describePolicies(report),
  ];
}

function findingsIn({ findings = [] }: ReportedResult): Words[] {
  return findings.flatMap((finding) => {
    const { what, says, hint } = finding;
    return describeFinding(finding, printable(`${what}: ${says}`), hint && printable(hint));
  });
}

function inventoryIn(inventory: Inventory | undefined): string[] {
  if (inventory === undefined)
    return ['', 'The bucket was not listed, so its backups were not compared with the status.'];
  const { count, newest, unusable, predecessor } = inventory;
  return [
    '',
    count === 0
      ? 'The bucket has no backup of this cluster.'
      : `The bucket has ${count} backup(s)${newest === undefined ? '' : `, the newest is ${newest}`}.`,
    ...(unusable === undefined ? [] : [`${unusable} cannot be used.`]),
    ...(predecessor === undefined
      ? []
      : [`${predecessor.count} are of an earlier cluster with this name, the newest is ${predecessor.newest}.`]),
  ];
}

/**
 * The lines of `doctor` about one copy. Those about OpenBao would repeat the check of the first store, and a copy may
 * be archived.
 */
export function describeCopyCheck({ name, check, failure }: CopyCheck): Words[] {
  const findings = check?.findings?.filter(
    ({ side, check: what, code }) => side !== 'server' && what !== 'class' && code !== 'object-archived',
  );
  const lines =
    check && findings
      ? describeCheck({ ...check, findings })
      : [failure ? describeFailedCheck(failure) : toned('good', 'ok')];
  return ['', `Copy ${name}:`, ...lines];
}
