import { CRON_JOB_VARIABLE, NOTIFY_KEYS, NOTIFY_VARIABLES, type NotifyingCommand } from '../../api/notify.ts';
import type { PodExtras } from './executor-pod.ts';

/**
 * The variables with which the Jobs of a CronJob report to the URLs in a `notifySecretRef`; none without one. Older
 * executors ignore them.
 */
export function notifyVariables(
  command: NotifyingCommand,
  cronJob: string,
  ref: { readonly name: string } | undefined,
): NonNullable<PodExtras['env']> {
  if (ref === undefined) return [];
  const urls = (['success', 'failure'] as const).map((status) => ({
    name: NOTIFY_VARIABLES[command][status],
    // Optional, since a missing Secret must not stop backups.
    valueFrom: { secretKeyRef: { name: ref.name, key: NOTIFY_KEYS[status], optional: true } },
  }));
  return [...urls, { name: CRON_JOB_VARIABLE, value: cronJob }];
}
