/** What stops working with a restore, whole or partial, until a person does something. */
import { firstNames } from '../../../base/first-names.ts';
import { printable } from '../../../base/layout.ts';
import { LOCKED_USERS_PATH, type LockedUser } from '../../../openbao/locked-users.ts';
import { BAO } from '../../../printed/bao.ts';

/** A static role of a database or LDAP engine. */
export interface StaticRole {
  /** From the root namespace. */
  readonly mount: string;
  readonly name: string;
}

/** What needs a step after a restore. `Unnamed` stands for some whose names are not known. */
export interface FollowUp {
  readonly program: 'bao' | 'vault';
  /** Whether there may be standbys that serve reads. */
  readonly hasReadingStandbys: boolean;
  /** The paths of the namespaces with a seal of their own. */
  readonly sealableNamespaces: readonly string[] | 'Unnamed';
  readonly staticRoles: readonly StaticRole[] | 'Unnamed';
  /** Who was locked out before the restore, at an auth method that it brings back. */
  readonly lockedUsers: readonly LockedUser[] | 'Unnamed';
  /** Whether the leases and passwords of other systems are those of the backup. */
  readonly reachesOutside?: boolean;
}

/** The step for standbys, where their addresses are not known. */
export const RESTART_STANDBYS =
  'Restart each standby, one at a time. Until then it applies the policies and mounts from before the restore.';

/**
 * The steps that follow a restore, apart from those for standbys, each ending with its commands.
 * @param isOfJob a Job's report is small
 */
export function describeFollowUp(followUp: FollowUp, { isOfJob }: { readonly isOfJob: boolean }): string[] {
  const most = isOfJob ? 2 : 30;
  const steps = [
    ...reopenNamespaces(followUp, most),
    ...unlockUsers(followUp, most, isOfJob),
    ...renewCredentials(followUp),
    ...rotateStaticRoles(followUp, most),
  ];
  return steps.map(printable);
}

function reopenNamespaces({ sealableNamespaces: all }: FollowUp, most: number): string[] {
  const step = (which: string, namespace: string): string =>
    `A restore hides the namespaces below ${which}, and they must not be created again. ` +
    `To get them back, seal it and enter its unseal keys: ${BAO.reopenNamespace({ namespace })}`;
  if (all === 'Unnamed') return [step('each namespace with its own seal', 'NAMESPACE/')];
  const others = all.length > most ? [`Do the same for ${firstNames(all.slice(most), most)}.`] : [];
  return [...all.slice(0, most).map((path) => step(path, path)), ...others];
}

/** @param hidesRoleIds the report of a Job goes into a status, which more people may read than a role ID */
function unlockUsers({ lockedUsers: all, program }: FollowUp, most: number, hidesRoleIds: boolean): string[] {
  if (all === 'Unnamed') {
    const command = BAO.unlockUser({ program, accessor: 'ACCESSOR', username: 'NAME' });
    return [
      `Whoever has retried a login may be locked out, and ${LOCKED_USERS_PATH} could not be read. ` +
        `To unlock: ${command}`,
    ];
  }
  const steps = all.slice(0, most).map((user) => {
    const isRole = user.accessor.startsWith('auth_approle_');
    const command = BAO.unlockUser({ ...user, program, ...(isRole && hidesRoleIds && { username: 'ROLE-ID' }) });
    return `${isRole ? 'An AppRole role' : `The user ${user.username}`} is locked out. To unlock: ${command}`;
  });
  const rest = `${all.length - most} more are locked out, by default for 15 minutes. Restarting the leader ends that.`;
  return all.length > most ? [...steps, rest] : steps;
}

function renewCredentials({ reachesOutside }: FollowUp): string[] {
  const step =
    'Have applications fetch new credentials for databases and other systems: their users can be dropped ' +
    'at any time. If an engine cannot log in there, set its password anew on both sides.';
  return reachesOutside === true ? [step] : [];
}

function rotateStaticRoles({ staticRoles: all, program }: FollowUp, most: number): string[] {
  if (all.length === 0) return [];
  const isListed = all !== 'Unnamed' && all.length <= most;
  const commands = (isListed ? all : [{ mount: 'MOUNT/', name: 'NAME' }]).map((role) =>
    BAO.rotateStaticRole({ program, ...role }),
  );
  const mounts =
    all === 'Unnamed' || isListed ? '' : ` in ${firstNames([...new Set(all.map(({ mount }) => mount))], most)}`;
  return [
    `A static role${mounts} that has rotated since the backup hands out a password that is refused. ` +
      `Rotate each such role: ${commands.join('; ')}`,
  ];
}

/** The steps under a heading, for a result or a hint; nothing if there are none. */
export function listFollowUp(heading: string, steps: readonly string[], indent = ''): string[] {
  return steps.length === 0 ? [] : [heading, ...steps.map((step) => `- ${step}`)].map((line) => indent + line);
}
