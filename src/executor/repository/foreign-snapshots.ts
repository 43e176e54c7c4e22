/**
 * Searches the bucket for what a user may have expected to see: the snapshots of other tools, and the backups of other
 * clusters.
 */
import { isForeignKey, parseObjectKey } from '../../archive/keys.ts';
import { printable } from '../../base/layout.ts';
import { folderNames } from '../../base/paths.ts';
import { type Words, words } from '../../base/words.ts';
import { EXECUTOR_COMMANDS, withFlagsOfRun } from '../../printed/executor.ts';
import type { Repository } from './repository.ts';

/** How many objects a search for snapshots reads: twenty pages of a listing. The bucket may be large and shared. */
const MAX_OBJECTS = 20_000;
/** Matches the names that other tools give their snapshots. */
const SNAPSHOT_NAME = /\.(snap|snapshot)(\.gz)?$/i;

/**
 * Returns a note about the snapshots of other tools, if there are any. Such snapshots are no backups, so `latest` and
 * retention ignore them.
 * @param isWide whether to look below the whole path prefix, and not only in the cluster's folder
 */
export async function describeForeignSnapshots(
  repository: Repository,
  isWide: boolean,
  signal: AbortSignal,
): Promise<Words[]> {
  const { pathPrefix } = repository.location;
  const wide = isWide ? await search(repository, pathPrefix && `${pathPrefix}/`, signal) : undefined;
  const found = wide ?? (await search(repository, repository.prefix, signal));
  if (found === undefined || found.count === 0) return [];
  const { count, newest, isComplete } = found;
  const many = `${isComplete ? '' : 'at least '}${count} snapshot${count === 1 ? '' : 's'}`;
  const backup = printable(newest);
  const rehearse = withFlagsOfRun('rehearse', ({ flags }) => EXECUTOR_COMMANDS.rehearse({ backup, flags }));
  // A listing is in the order of the names, so one that was cut off usually ends before the newest snapshots.
  const which = isComplete ? 'To try the newest' : 'There are too many to list. To try one, which may be old';
  return [words`${many} of another tool, which latest and retention ignore. ${which}: ${rehearse}`];
}

interface Found {
  readonly count: number;
  /** The key of the snapshot that the store received last. */
  readonly newest: string;
  readonly isComplete: boolean;
}

/**
 * Counts the snapshots of other tools below a prefix. Returns undefined if the listing fails, as it does outside the
 * cluster's own folder under the smallest bucket policy.
 */
async function search(repository: Repository, prefix: string, signal: AbortSignal): Promise<Found | undefined> {
  let newest = { key: '', modified: new Date(0) };
  let count = 0;
  let seen = 0;
  try {
    for await (const object of repository.objectsBelow(prefix, signal)) {
      if (++seen > MAX_OBJECTS) break;
      if (!SNAPSHOT_NAME.test(object.key) || !isForeignKey(object.key)) continue;
      count += 1;
      if (object.modified >= newest.modified) newest = object;
    }
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
  return { count, newest: newest.key, isComplete: seen <= MAX_OBJECTS };
}

/** The names that the snapshot agent of the official Helm chart gives to its snapshots, after their folder. */
const AGENT_NAME = /^bao_\d{4}-\d\d-\d\d-\d{4}\.snapshot$/;
/** An agent whose last snapshot is older has stopped, or has moved. It allows for a weekly schedule. */
const AGENT_SILENCE_MS = 8 * 24 * 3_600_000;

/**
 * Returns the folder into which the chart's snapshot agent writes, if that is the cluster's folder or one above it. It
 * has its final slash, and is empty for the top of the bucket.
 */
export async function findSnapshotAgent(
  repository: Repository,
  now: Date,
  signal: AbortSignal,
): Promise<string | undefined> {
  const since = new Date(now.getTime() - AGENT_SILENCE_MS);
  const months = new Set([now, since].map((time) => time.toISOString().slice(0, 7)));
  const hasAgentWritten = async (folder: string): Promise<boolean> => {
    for (const month of months) {
      for await (const { key, modified } of repository.objectsBelow(`${folder}bao_${month}-`, signal))
        if (modified >= since && AGENT_NAME.test(key.slice(folder.length))) return true;
    }
    return false;
  };
  const folders = ['', ...folderNames(repository.prefix).map((name) => `${name}/`)].reverse();
  try {
    for (const folder of folders) if (await hasAgentWritten(folder)) return folder;
  } catch {
    // The smallest bucket policy allows no listing outside the cluster's own folder.
    signal.throwIfAborted();
  }
  return undefined;
}

/** How many objects a search for clusters reads: five pages of a listing. The bucket may be large and shared. */
const MAX_OBJECTS_FOR_CLUSTERS = 5_000;
const MAX_CLUSTERS = 10;

/** Returns notes with the flags that select the clusters below the same path prefix. They help with a mistyped name. */
export async function describeOtherClusters(repository: Repository, signal: AbortSignal): Promise<string[]> {
  const { pathPrefix } = repository.location;
  const found = new Set<string>();
  let count = 0;
  try {
    for await (const { key } of repository.objectsBelow(pathPrefix && `${pathPrefix}/`, signal)) {
      const parts = parseObjectKey(key);
      if (parts?.pathPrefix === pathPrefix) found.add(`--namespace=${parts.namespace} --cluster=${parts.cluster}`);
      if (++count >= MAX_OBJECTS_FOR_CLUSTERS || found.size >= MAX_CLUSTERS) break;
    }
  } catch {
    // The error is ignored, because the smallest bucket policy allows no listing outside the cluster's own folder.
    signal.throwIfAborted();
  }
  return [...found].map((flags) => `there are backups with ${flags}`);
}
