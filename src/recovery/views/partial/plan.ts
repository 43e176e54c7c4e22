/** The plan of a partial restore, as the executor and the plugin show it. */
import type { PartialPlan } from '../../../api/partial-restore.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { printable, section } from '../../../base/layout.ts';
import { joinWords, note, toned, type Words, words } from '../../../base/words.ts';
import { IN_FLIGHT_PATH } from '../../../openbao/running-requests.ts';
import { describeWaysBack, type WaySource } from '../../../ways-back/describe.ts';
import { outsideOfPartial } from '../outside-effects.ts';
import { describeReplaced, describeResets, describeReturning, describeRevived, describeSandboxTrial } from './items.ts';
import { describePartialWarnings, describeWeakened, leftOutOf } from './warnings.ts';

const HEADING = 'This restores only what is listed. All other data stays as it is.';
const EXPERIMENTAL = "A partial restore is experimental: it writes OpenBao's storage directly.";

/**
 * A plan, to read before agreeing. Its list can be long, so what is lost or weakened follows it, next to the question.
 * @param sides the lines that name the cluster and the backup
 * @param namespace the user's, with its final slash
 */
export function describePartialPlan(plan: PartialPlan, sides: readonly string[], namespace: string): Words {
  const weakened = describeWeakened(plan);
  const sections = {
    Back: describeReturning(plan, namespace),
    Revived: describeRevived(plan),
    Left: leftOutOf(plan),
    Tried: describeSandboxTrial(plan),
    Deleted: describeReplaced(plan),
    Reset: describeResets(plan),
    Warning: describePartialWarnings(plan),
    Weaker: weakened.length > 0 ? [...weakened, 'This restore needs --allow-lost-restrictions.'] : [],
    Outside: outsideOfPartial(plan.items),
    Writes: describeWrites(plan),
    Then: plan.followUp ?? [],
    Undo: ['the current data is backed up first'],
  };
  const body = Object.entries(sections).flatMap(([label, lines]) => section(label, lines.map(printable)));
  return joinWords([HEADING, EXPERIMENTAL, '', ...sides, ...body], '\n');
}

/** The result for a plan without items. */
export function describeNothingToRestore(plan: PartialPlan, key: string, source: WaySource): Words {
  const has = `the cluster has all that you asked for from ${nameOf(key)}`;
  const look = describeWaysBack({ kind: 'unnamed', path: '' }, {}, source);
  const inside = words`Mounts that exist are not compared. ${look}`;
  const notes = [...leftOutOf(plan), inside].map((each) => note(each, '  '));
  return joinWords([words`${toned('good', 'Nothing to restore:')} ${has}`, ...notes], '\n');
}

/** What happens to the requests that come during the restore. */
function describeWrites({ allowsLostWrites, seesRequests, hasAuditDevice }: PartialPlan): string[] {
  const pause = 'Requests wait for some seconds.';
  if (allowsLostWrites)
    return [
      `All writes between the last snapshot and the restore are LOST. ${pause}`,
      'Revocations of that time are UNDONE: those tokens work again.',
      'Credentials that are issued in that time lose their leases, so nothing will revoke them.',
      ...(hasAuditDevice === false
        ? ['The cluster has NO audit device, so nothing will show which requests those were.']
        : [`The result has the times${hasAuditDevice ? ', and the audit log has the requests' : ''}.`]),
    ];
  const kept = 'Nothing is applied if a client writes meanwhile';
  if (seesRequests === true)
    return [
      `${kept}, or while a request runs. ${pause}`,
      'Revoked tokens and leases stay revoked.',
      'Only a request that begins in the milliseconds after the last check can lose its write.',
    ];
  return [
    `${kept}. ${pause}`,
    'Revoked tokens and leases stay revoked.',
    'Requests that still run are NOT checked, so a slow one can be acknowledged and lose its write. ' +
      `To wait for them, the token needs read on ${IN_FLIGHT_PATH}.`,
  ];
}
