import type { ClusterStatus } from '../api/cluster/status.ts';
import type { Inventory } from '../api/report.ts';

type Needed = Pick<NonNullable<ClusterStatus['backup']>, 'sealKeys' | 'moreSealKeys'>;

/** The seal keys in a listing, for the status. */
export function sealKeyFields({ sealKeys = [], sealKeyCount = 0 }: Inventory): Needed {
  const more = sealKeyCount - sealKeys.length;
  return {
    sealKeys: sealKeys.length === 0 ? undefined : sealKeys.map(({ id, count, until }) => ({ id, count, until })),
    moreSealKeys: more > 0 ? more : undefined,
  };
}

/** Seal keys for people: `1215f4fd (30 backups, latest 2026-12-18)`. Empty if there are none. */
export function describeSealKeys({ sealKeys = [], moreSealKeys }: Needed): string {
  const keys = sealKeys.map(
    ({ id, count, until }) => `${id} (${count} backup${count === 1 ? '' : 's'}, latest ${until.slice(0, 10)})`,
  );
  return [...keys, ...(moreSealKeys === undefined ? [] : [`${moreSealKeys} more`])].join(', ');
}
