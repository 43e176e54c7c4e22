/**
 * What other backups have of one secret: a version that the newest one lacks, or the secret that had its path before.
 */
import type { RecoveredSecret, RecoveredVersion } from '../../../api/recovered.ts';
import { unlessInterrupted } from '../../../base/failure.ts';
import { isSameTime, isSameValues } from '../../../recovery/kv/settings.ts';
import type { SecretInBackup } from '../../inspect/find-secret.ts';
import type { NotInBackup } from '../../inspect/locate.ts';
import type { ItemsInBackup } from '../../inspect/read-items.ts';
import { lacksEngine, showsLoss } from './manifests.ts';
import type { BackupSearch, Hit } from './search.ts';

type Secret = SecretInBackup['secret'];
type Search = BackupSearch<SecretInBackup | ItemsInBackup>;
type SecretHit = Hit<SecretInBackup>;

/** The version with a number, if a backup has its values. */
export function versionIn({ found }: SecretHit, wanted: number): RecoveredVersion | undefined {
  return found.secret.versions.find(({ version }) => version === wanted);
}

/** Whether two backups have the same secret, and not just its path. An earlier secret there has numbers of its own. */
function isSameSecret(one: Secret, other: Secret): boolean {
  return one.mountId === other.mountId && isSameTime(one.created, other.created);
}

/**
 * Reads the backups that follow `newest` until one has a version that it lacks. Another write with the same number does
 * not count, as far as `newest` knows the time of the right one.
 * @returns that backup, or else the one with the latest version that is left
 */
export async function findVersion(search: Search, newest: SecretHit, wanted: number): Promise<SecretHit> {
  const time = newest.found.written.get(wanted);
  let best = newest;
  for await (const hit of backupsOfSecret(search, newest, wanted)) {
    const version = versionIn(hit, wanted);
    if (version !== undefined && isSameTime(time ?? version.time, version.time)) return hit;
    if (version === undefined && !hit.backup.rollback && latestLeft(hit) > latestLeft(best)) best = hit;
  }
  return best;
}

const latestLeft = ({ found }: SecretHit): number => found.secret.versions[0]?.version ?? 0;

/**
 * Yields the further backups that have the same secret, and may have the wanted version. Among the backups that no
 * restore has discarded, a secret's numbers only rise. So a backup from before the write rules out the older ones.
 */
async function* backupsOfSecret(search: Search, newest: SecretHit, wanted: number): AsyncGenerator<SecretHit> {
  const { secret } = newest.found;
  let isPast = newest.found.latest < wanted;
  for (const backup of search.after(newest.backup)) {
    if (isPast && !backup.rollback) continue;
    if (lacksEngine(backup.manifest, secret.mountId, newest.backup.manifest)) continue;
    const hit = await search.read(backup, `looking for version ${wanted} in`);
    if (hit === undefined) continue;
    const { found } = hit;
    isPast ||= predates(found, secret, wanted);
    if ('secret' in found && isSameSecret(found.secret, secret)) yield { ...hit, found };
  }
}

function predates(found: SecretInBackup | ItemsInBackup | NotInBackup, secret: Secret, wanted: number): boolean {
  if (!('secret' in found)) return 'miss' in found && found.miss.location?.mountId === secret.mountId;
  if (!isSameSecret(found.secret, secret)) return found.secret.mountId === secret.mountId;
  return found.latest < wanted && found.secret.versions.length > 0;
}

/**
 * Whether older backups have, or may have, a secret that had the path before this one or its engine was created. That
 * is worth a second read only if the manifests show that something was removed at the same time.
 */
export async function findEarlier(
  search: Search,
  { found: { secret }, backup }: SecretHit,
): Promise<RecoveredSecret['earlier']> {
  const created = Date.parse(secret.created ?? '');
  const older = search.after(backup);
  const at = older.findIndex(
    ({ manifest }) => manifest.started.getTime() < created || lacksEngine(manifest, secret.mountId, backup.manifest),
  );
  const before = older[at];
  const after = older[at - 1] ?? backup;
  if (before === undefined) return undefined;
  const unread = secret.created === undefined ? undefined : {};
  if (!showsLoss(before.manifest, after.manifest, secret.mountId, 1)) return unread;
  const hit = await search.read(before, 'looking for an earlier secret at this path in').catch(unlessInterrupted);
  if (hit === undefined) return unread;
  if ('secret' in hit.found)
    return hasOtherValues(hit.found.secret, secret) ? { backup: before.manifest.key } : undefined;
  return before === older.at(-1) ? undefined : unread;
}

/**
 * Whether an earlier secret at the path has last values that the present secret lacks. A secret that was recovered, or
 * whose engine was upgraded, is created again too, and has lost nothing.
 */
function hasOtherValues(earlier: Secret, secret: Secret): boolean {
  const [last] = earlier.versions;
  if (last === undefined || isSameSecret(earlier, secret)) return false;
  return !secret.versions.some(({ data }) => isSameValues(secret.engine, data, last.data));
}
