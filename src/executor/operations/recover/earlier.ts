/** What older backups have of one secret: a version that the server has dropped, or the secret that had its path before. */
import type { RecoveredSecret } from '../../../api/recovered.ts';
import { isSameJson } from '../../../recovery/kv-settings.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { findSecret, type SecretInBackup } from '../../inspect/find-secret.ts';
import { isDamage } from '../../repository/object-faults.ts';
import { listsEngine } from './history.ts';
import { unlessInterrupted } from './older.ts';
import type { BackupSearch, SearchInput } from './search.ts';
import { warning } from '../../../base/words.ts';
import { nameOf } from '../../../archive/backup-names.ts';

type Secret = SecretInBackup['secret'];

/** A secret, and the backup that has it. */
export interface SecretHit {
  readonly found: SecretInBackup;
  readonly manifest: BackupFacts;
  readonly clusterId: string;
}

const hasVersion = ({ versions }: Secret, wanted: number): boolean =>
  versions.some(({ version }) => version === wanted);
const latestOf = ({ destroyedVersion, versions }: Secret): number =>
  destroyedVersion ?? versions[0]?.version ?? 0;
const isSameSecret = (one: Secret, other: Secret): boolean =>
  one.mountId === other.mountId && one.created === other.created;

/**
 * A backup in which the secret of `hit` has a version. Its numbers only rise, so each sandbox halves the backups that are left. An
 * earlier secret at the same path has numbers of its own, and does not count.
 * @returns `hit` if there is no other
 */
export async function findVersion(
  search: BackupSearch<SecretInBackup>,
  { withBackup, log }: SearchInput,
  hit: SecretHit,
  wanted: number,
): Promise<SecretHit> {
  const { secret } = hit.found;
  if (hasVersion(secret, wanted) || !(wanted < latestOf(secret))) return hit;
  const created = Date.parse(secret.created ?? '');
  let rest = (await search.olderThan(hit.manifest)).filter(({ finished }) => !(finished.getTime() < created));
  while (rest.length > 0) {
    const at = Math.floor((rest.length - 1) / 2);
    const manifest = rest[at] as BackupFacts;
    log(`looking for version ${wanted} in ${nameOf(manifest.key)}`);
    const opened = await withBackup(manifest, { kind: 'secret', path: secret.path }, async (backup) => ({
      found: await findSecret(backup, secret.path),
      clusterId: backup.clusterId,
    })).catch((error: unknown) => {
      if (!isDamage(error)) throw error;
      log(warning(`${manifest.key} is damaged, and is skipped`));
    });
    if (opened === undefined || !('secret' in opened.found) || !isSameSecret(opened.found.secret, secret))
      rest = rest.toSpliced(at, 1);
    else if (hasVersion(opened.found.secret, wanted)) return { ...opened, found: opened.found, manifest };
    else rest = latestOf(opened.found.secret) > wanted ? rest.slice(at + 1) : rest.slice(0, at);
  }
  return hit;
}

/**
 * Looks for a secret that had the path before this one, or before its engine, was created. It opens the last backup from before that,
 * and the last one after which secrets were lost.
 */
export async function findEarlier(
  search: BackupSearch<SecretInBackup>,
  { withBackup, log }: SearchInput,
  { found: { secret }, manifest }: SecretHit,
): Promise<RecoveredSecret['earlier']> {
  const created = Date.parse(secret.created ?? '');
  const lacksEngine = (backup: BackupFacts): boolean =>
    listsEngine(manifest, secret.mountId) && !listsEngine(backup, secret.mountId);
  search.history.learn(manifest, secret.mountId);
  const before = (await search.olderThan(manifest)).filter(
    (each) => (each.started.getTime() < created || lacksEngine(each)) && search.history.mayHaveEngine(each),
  );
  const [lastLoss] = search.history.beforeLosses(before, { created: [], deleted: [], destroyed: [] });
  let unread = before.length;
  for (const backup of new Set([before[0], lastLoss].filter((each) => each !== undefined))) {
    log(`checking whether the older backup ${nameOf(backup.key)} has an earlier secret at this path`);
    const found = await withBackup(backup, { kind: 'secret', path: secret.path }, (opened) =>
      findSecret(opened, secret.path),
    ).catch(unlessInterrupted);
    if (found !== undefined) unread -= 1;
    if (found !== undefined && 'secret' in found && hasOtherValues(found.secret, secret))
      return { backup: backup.key };
  }
  return unread > 0 && secret.created !== undefined ? {} : undefined;
}

/** A secret that was recovered, or whose engine was upgraded, is created again too, and has lost nothing. */
function hasOtherValues(earlier: Secret, secret: Secret): boolean {
  const [last] = earlier.versions;
  return !isSameSecret(earlier, secret) && !secret.versions.some(({ data }) => isSameJson(data, last?.data));
}
