/** The loss behind an alarm. Backups are compared without their keys, so it has counts and no paths. */
import type { Loss } from '../api/named-loss.ts';

/** The loss of a hold. Only one that is within single engines leaves the rest of the cluster as it was. */
export function lossOfHold({ reason }: { readonly reason: string }): Loss {
  return { kind: reason === 'EntriesLost' ? 'unnamed' : 'cluster', path: '' };
}
