import { describePolicies, describeProtection } from '../../api/describe-protection.ts';
import type { Inventory, ReportedResult } from '../../api/report.ts';
import { describeWouldDelete } from '../../api/would-delete.ts';
import { printable } from './text.ts';

/** Formats the report of `backup-executor check`: its findings, the backups in the bucket, its protection, and policies. */
export function describeCheck(report: ReportedResult): string[] {
  return [
    ...findingsIn(report).map(printable),
    ...inventoryIn(report.inventory),
    ...describeWouldDelete(report.wouldDelete).map(printable),
    ...describeProtection(report.protection).map(printable),
    ...describePolicies(report),
  ];
}

function findingsIn({ findings = [], failure }: ReportedResult): string[] {
  // Older executors report only the hint of the first required check that failed.
  const worst = findings.find(({ ok, optional }) => !ok && !optional);
  return findings.flatMap((finding) => {
    const { what, ok, optional, says, hint = finding === worst ? failure?.hint : undefined } = finding;
    return [
      `${ok ? 'ok    ' : optional ? 'warn  ' : 'FAILED'}  ${what}: ${says}`,
      ...(hint === undefined ? [] : [`        ${hint}`]),
    ];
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
      : [
          `${predecessor.count} are of an earlier cluster with this name, the newest is ${predecessor.newest}.`,
        ]),
  ];
}
