import { secretRef } from '../schema.ts';

/**
 * The field `notifySecretRef`.
 * @param runs what reports to it, such as `backup`
 */
export function notifySecretRef(runs: string): ReturnType<ReturnType<typeof secretRef>['optional']> {
  return secretRef(
    `Secret with the URLs that each ${runs} reports to, under the keys successUrl and failureUrl. ` +
      'Either may be left out. ' +
      'Only scheduled runs report success.',
  ).optional();
}
