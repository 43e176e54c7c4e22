/** Manifests without their snapshot. Deleting a backup leaves one for a moment, and so does a copy by another tool. Anything else is a loss. */
import { manifestKey } from '../archive/keys.ts';
import { isAccepted } from './acceptance.ts';
import type { ListedBackup } from './backup.ts';
import type { Line } from './line.ts';
import { acceptanceIn, isFirstHand } from './order.ts';
import type { Hold } from './retention-holds.ts';
import type { Assessment } from './retention-reasons.ts';

/** A manifest without its snapshot. */
export interface Leftover {
  /** Key of the manifest. */
  readonly key: string;
  /** When the store received it. */
  readonly modified: Date;
  /** Absent if it cannot be read. */
  readonly manifest?: ListedBackup | undefined;
}

/** When a leftover counts as abandoned. */
interface Grace {
  readonly now: Date;
  /** Milliseconds. */
  readonly abandonedAfter: number;
}

const isAbandoned = ({ modified }: Leftover, { now, abandonedAfter }: Grace): boolean =>
  now.getTime() - modified.getTime() > abandonedAfter;

/** The backups of leftovers whose snapshot should be there: no later backup is accepted, and they are not being copied here. */
export function expectedBackups(
  leftovers: readonly Leftover[],
  { whole, accepted }: Line,
  grace: Grace,
): ListedBackup[] {
  const acceptance = acceptanceIn(whole, accepted);
  return leftovers.flatMap((leftover) => {
    const { manifest, modified } = leftover;
    if (manifest === undefined || isAccepted(manifest.key, acceptance)) return [];
    return isFirstHand(manifest.finished, modified) || isAbandoned(leftover, grace) ? manifest : [];
  });
}

/**
 * A leftover stays as evidence if its snapshot is missing, and otherwise until it is abandoned.
 * @param missing keys of the snapshots that the rules would keep
 */
export function assessLeftovers(
  leftovers: readonly Leftover[],
  missing: readonly string[],
  grace: Grace,
): Assessment[] {
  const evidence = new Set(missing.map(manifestKey));
  return leftovers.map((leftover): Assessment => {
    const { key } = leftover;
    if (evidence.has(key)) return { key, reasons: ['SnapshotMissing'] };
    return isAbandoned(leftover, grace)
      ? { key, reasons: [], exceeds: 'its snapshot no longer exists' }
      : { key, reasons: ['SnapshotPending'] };
  });
}

/** The report of missing snapshots; undefined if there are none. It ends when they are back, or a later backup is accepted. */
export function holdOfMissing(missing: readonly string[], { key }: ListedBackup): Hold | undefined {
  const last = missing.toSorted().at(-1);
  if (last === undefined) return undefined;
  const others = missing.length > 1 ? `, like those of ${missing.length - 1} more` : '';
  return {
    reason: 'SnapshotsMissing',
    message: `${last}: its snapshot is missing${others}, although retention keeps it`,
    key,
  };
}
