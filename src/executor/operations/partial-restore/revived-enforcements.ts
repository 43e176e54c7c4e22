/** OpenBao before 2.6.3 deletes an MFA enforcement only from its memory, and any restore loads it again. */
import * as z from 'zod';
import { MFA_ENFORCEMENTS } from '../../../archive/single-entries.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { printable } from '../../../base/layout.ts';
import { isOlder } from '../../../base/version.ts';
import type { SnapshotInventory } from '../../../merge/inventory.ts';
import { singlesOf } from '../../../merge/own-objects.ts';
import type { ServerHealth } from '../../../openbao/node.ts';
import type { LeaderSession } from '../restore/leader-session.ts';

const FIXED_IN = '2.6.3';
const enforcementSchema = z.object({ data: z.object({ id: z.string() }) });

/** A sentence for each stored enforcement that the server does not have, or that the token may not read. */
export async function findRevivedEnforcements(
  { leader, token }: LeaderSession,
  { product, version }: ServerHealth,
  inventory: SnapshotInventory,
  signal: AbortSignal,
): Promise<string[]> {
  if (product !== 'openbao' || !isOlder(version, FIXED_IN)) return [];
  const stored = inventory.namespaces.flatMap((namespace) => singlesOf(inventory, namespace, MFA_ENFORCEMENTS));
  const said: string[] = [];
  for (const { key, path } of stored) {
    const response = await leader.request('GET', path, { token, signal }).catch(asFailure);
    signal.throwIfAborted();
    const id = enforcementSchema.safeParse(response).data?.data.id;
    if (id !== undefined && key.endsWith(id)) continue;
    const state = response instanceof Failure ? 'is stored. If it was deleted,' : 'was deleted, but is still stored:';
    said.push(
      printable(`${path} ${state} it holds again after this restore, as after a restart of OpenBao ${version}.`),
    );
  }
  return said;
}
