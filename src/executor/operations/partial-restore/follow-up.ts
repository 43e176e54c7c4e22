/** Finds what stops working with a partial restore, until a person does something. */
import type { PartialItem } from '../../../api/partial-restore.ts';
import { cliOf } from '../../../api/product.ts';
import { STORED, WITH_STATIC_ROLES } from '../../../archive/engine-storage.ts';
import { keysBelow, type SnapshotInventory } from '../../../merge/inventory.ts';
import type { MergePlan } from '../../../merge/plan.ts';
import { type LockedUser, LOCKING_TYPES } from '../../../openbao/locked-users.ts';
import type { ServerHealth } from '../../../openbao/node.ts';
import { isRefusedFor } from '../../../openbao/refusal.ts';
import { hasStandbyReads } from '../../../openbao/state.ts';
import { askSandbox } from '../../../questions/ask.ts';
import { decodeKeyPart } from '../../../reader/namespace-storage.ts';
import type { FollowUp, StaticRole } from '../restore/follow-up.ts';
import type { LeaderSession } from '../restore/leader-session.ts';
import type { EarlierRuns } from './earlier-runs.ts';

/**
 * What follows a plan or, if it has no items, what has followed the earlier runs of this backup.
 * @param readLocked is called only if an auth method comes back that locks users out
 */
export async function findPartialFollowUp(
  { sides, items }: MergePlan,
  { restoredAt }: EarlierRuns,
  servers: ServerHealth,
  readLocked: () => Promise<readonly LockedUser[] | undefined>,
): Promise<FollowUp> {
  const { backup, live } = sides;
  const isRestored = (uuid: string): boolean =>
    items.length > 0 ? items.some(({ id }) => id === uuid) : restoredAt?.(uuid) !== undefined;
  const children = live.namespaces.flatMap((namespace) => namespace.children);
  const methods = [...backup.mounts.values()].filter(
    ({ table, row }) => table === 'auth' && LOCKING_TYPES.includes(row.type) && isRestored(row.uuid),
  );
  const locked = methods.length === 0 ? [] : await readLocked();
  return {
    program: cliOf(servers.product),
    hasReadingStandbys: hasStandbyReads(servers) && live.survey.archive.members.length > 1,
    sealableNamespaces: children.flatMap(({ closed, path }) => (closed === 'OwnSeal' ? path : [])).sort(),
    lockedUsers: locked?.filter(({ accessor }) => methods.some(({ row }) => row.accessor === accessor)) ?? 'Unnamed',
    staticRoles: staticRolesIn(backup, isRestored),
  };
}

function staticRolesIn({ mounts }: SnapshotInventory, isRestored: (uuid: string) => boolean): StaticRole[] {
  return [...mounts.values()]
    .filter(({ row }) => WITH_STATIC_ROLES.includes(row.type) && isRestored(row.uuid))
    .flatMap(({ path, folder, namespace }) => {
      const roles = folder + STORED.database.staticRoles;
      return keysBelow(namespace, roles).map((key) => ({ mount: path, name: decodeKeyPart(key.slice(roles.length)) }));
    });
}

/** The paths of the restored mounts whose external plugin does not run on the servers. No sandbox could try those. */
export async function findDeadMounts(
  { leader, token }: LeaderSession,
  items: readonly PartialItem[],
  signal: AbortSignal,
): Promise<string[]> {
  const dead: string[] = [];
  for (const { kind, path } of items.filter(({ untried }) => untried === 'ExternalPlugin')) {
    if (kind === 'plugin') continue;
    const { refused } = await askSandbox({ node: leader, token, signal }, 'HELP', `${path}config`);
    if (refused !== undefined && isRefusedFor(refused, 'mount-without-plugin')) dead.push(path);
  }
  return dead;
}
