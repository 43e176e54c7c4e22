/** The offer to accept a backup. Wherever it is made, it lists all that it gives up. */
import { backupsWithLostData, type LossList } from '../api/losses.ts';
import { nameOf } from '../archive/backup-names.ts';
import type { BackupStatus } from '../health/history.ts';
import { type Action, action } from './actions.ts';
import type { Advice } from './advice.ts';

/** The hold of one store. */
interface Hold extends LossList {
  readonly backup: string;
  /** Name of the copy; absent for the first store. */
  readonly copy?: string;
}

/** The part of `status.backup` with the holds. */
type Holds = Pick<BackupStatus, 'retentionHeld' | 'keptLosses' | 'copies'>;

/**
 * The holds of the first store and of all copies, since one annotation accepts a backup in all of them. A loss counts
 * for the first store that has it. The acceptance also ends what `keepLostFor` covers, which a hold lists already.
 */
function holdsIn({ retentionHeld, keptLosses, copies = [] }: Holds, backup: string): Hold[] {
  const all: Hold[] = [
    retentionHeld ?? { backup, ...keptLosses },
    ...copies.map((each) => ({ ...(each.retentionHeld ?? { backup, ...each.keptLosses }), copy: each.name })),
  ];
  return all.map((hold, index) => {
    const earlier = all.slice(0, index).flatMap(({ losses = [] }) => losses.map(({ engine, what }) => engine ?? what));
    return {
      ...hold,
      losses: hold.losses?.filter(({ engine, what }) => !earlier.includes(engine ?? what)) ?? [],
    };
  });
}

function lookingAt(hold: Hold, cluster: string): Action[] {
  const { backup, copy, moreLosses = 0 } = hold;
  return [
    ...backupsWithLostData(hold).map((id) => action('compare', { cluster, backups: [id, nameOf(backup)], copy })),
    ...(moreLosses > 0 ? [action('listBackups', { cluster, copy })] : []),
  ];
}

/** Sets the command that keeps the present data apart from those that restore. */
export const KEEP_PRESENT_DATA = 'Or, to keep the present data instead:';

/**
 * What accepting a backup gives up, with the actions that show more of it, and last the one that accepts. Older
 * executors report no losses.
 * @param alternatives what to do instead if the data is needed
 */
export function acceptanceOffer(
  status: Holds,
  accepted: { readonly cluster: string; readonly backup: string },
  alternatives: readonly Action[] = [],
): Pick<Advice, 'givenUp' | 'actions' | 'alternative'> {
  const holds = holdsIn(status, accepted.backup);
  const losses = holds.flatMap((hold) => hold.losses ?? []);
  // The stores mostly have the same losses, so their numbers do not add up.
  const moreLosses = Math.max(0, ...holds.map((hold) => hold.moreLosses ?? 0));
  return {
    ...(losses.length + moreLosses > 0 && { givenUp: { losses, moreLosses } }),
    ...(alternatives.length > 0 && { alternative: KEEP_PRESENT_DATA }),
    actions: [
      ...holds.flatMap((hold) => lookingAt(hold, accepted.cluster)),
      ...alternatives,
      action('acceptBackup', accepted),
    ],
  };
}
