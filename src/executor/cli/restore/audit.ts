/**
 * What the plan of a restore says about the audit devices of its backup. Only the servers know whether they can open
 * them.
 */
import { describeAuditDevice } from '../../../api/audit-device.ts';
import { flag, type Words, words } from '../../../base/words.ts';
import type { RestorePlan } from '../../operations/restore/plan.ts';
import type { KeyTrial } from './try-keys.ts';

const RISK = 'No server becomes the leader unless it can open one of them, and its configuration contradicts none.';

/**
 * The devices and what they need, one sentence or device each; empty for a backup without any.
 * @param isShamir whether unseal keys open the backup
 */
export function auditLines({ archive }: RestorePlan, { opened }: KeyTrial, isShamir: boolean): Words[] {
  const devices = opened?.auditDevices;
  if (devices === undefined) {
    const unread = `The backup has audit devices, which were not read. ${RISK}`;
    const how = words`${unread} To see them, add ${flag(isShamir ? 'unseal-keys-file' : 'seal-file')}.`;
    return archive.hasAuditDevices === true ? [opened === undefined ? how : unread] : [];
  }
  const listed = devices.map(
    (device) => `- ${describeAuditDevice(device)}${device.isFromApi ? ', enabled through the API' : ''}`,
  );
  return listed.length === 0 ? [] : [`The backup has these audit devices. ${RISK}`, ...listed];
}
