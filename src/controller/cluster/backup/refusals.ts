import { sentence, type Failure } from '../../../base/failure.ts';
import type { Finding } from '../../../kube/conditions.ts';
import { isRefusal } from '../../../kube/failure.ts';

/** Something that Kubernetes has rejected, which stops nothing else. */
export interface Refusal {
  /** The condition that it is reported in. */
  readonly type: 'BackupReady' | 'BackupRestorable' | 'BackupCopied';
  readonly failure: Failure;
}

/** A finding for the first object of backups, and the first of rehearsals, that Kubernetes has rejected, if there is one. */
export function refusedFindings(refused: readonly Refusal[]): Finding[] {
  const first = refused.filter(({ type }, index) => refused.findIndex((one) => one.type === type) === index);
  return first.map(({ type, failure }) => {
    const fields = isRefusal(failure, 'Invalid') ? failure.fields : [];
    const isSchedule = fields.some((field) => field === 'spec.schedule' || field === 'spec.timeZone');
    const reason = isSchedule ? 'ScheduleNotValid' : 'Refused';
    return { type, status: 'False', reason, message: sentence(failure) };
  });
}
