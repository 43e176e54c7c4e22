import { sentence } from '../../base/failure.ts';
import { formatBytes } from '../../base/units.ts';
import { isFailing, type CopyStatus } from '../../health/copies.ts';
import type { CopyCheck } from '../jobs/check-copies.ts';
import { describeCheck } from './check.ts';
import { ageOf } from './text.ts';

/** The lines of `status` about copies. */
export function copiesIn(copies: readonly CopyStatus[], now: Date): string[] {
  return copies.flatMap(({ name, target, reason, latest, count, bytes = 0, dueSince }) => {
    const has = latest === undefined ? 'no backup yet' : `latest backup is ${ageOf(latest.time, now)} old`;
    const state = isFailing(reason) ? reason : dueSince && 'copying';
    return [
      `${name}: ${[has, state].filter(Boolean).join(', ')}`,
      count ? `${count} stored (${formatBytes(bytes)}) in ${target}` : `in ${target}`,
    ];
  });
}

/** The lines of `doctor` about one copy. Those about OpenBao would repeat the check of the first store, and a copy may be archived. */
export function describeCopyCheck({ name, check, failure }: CopyCheck): string[] {
  const findings = check?.findings?.filter(
    ({ side, check: what, code }) => side !== 'server' && what !== 'class' && code !== 'object-archived',
  );
  const lines =
    check && findings
      ? describeCheck({ ...check, findings })
      : [failure ? `FAILED  ${sentence(failure)}` : 'ok'];
  return ['', `Copy ${name}:`, ...lines];
}
