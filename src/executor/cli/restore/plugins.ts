/** Holds the mounts of a backup against the plugins that the servers' version has, before a restore. */
import { describeMountsWithoutPlugin, mayLoseMountTypes, WITHOUT_PLUGIN_HINT } from '../../../api/mount-types.ts';
import { Failure } from '../../../base/failure.ts';
import { flag, type Words, words } from '../../../base/words.ts';
import type { RestorePlan } from '../../operations/restore/plan.ts';
import { findMountsWithoutPlugin } from '../../operations/restore/plugin-mounts.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import type { KeyTrial } from './try-keys.ts';

/**
 * Checks that the servers run every mount of the backup.
 * @returns what the plan has to say about that
 * @throws {Failure} `restore-refused` for a mount that would not work, unless the restore is forced
 */
export async function checkPlugins(
  { side, facts, repository: reader, force }: RestoreInput,
  { servers }: RestorePlan,
  { opened }: KeyTrial,
): Promise<Words[]> {
  if (!mayLoseMountTypes(side, servers)) return [];
  if (opened === undefined) {
    const keys = flag(side.sealType === 'shamir' ? 'unseal-keys-file' : 'seal-file');
    const what = 'whether the backup has mounts of LDAP, Kerberos or RADIUS, which these servers do not run';
    return [words`Not checked: ${what}. To check that, add ${keys}.`];
  }
  const mounts = await findMountsWithoutPlugin(opened.opener, { facts, reader }, servers.version ?? '');
  if (mounts.length === 0) return [];
  const problem = describeMountsWithoutPlugin(mounts);
  if (force) return [`${problem}.`];
  throw new Failure('restore-refused', `nothing was restored: ${problem}`, { hint: `${WITHOUT_PLUGIN_HINT} --force.` });
}
