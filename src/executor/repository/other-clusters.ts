import { parseObjectKey } from '../../archive/keys.ts';
import type { Repository } from './repository.ts';

/** The bucket may be large and shared: five pages of a listing. */
const MAX_OBJECTS = 5_000;
const MAX_CLUSTERS = 10;

/** Notes with the flags of other clusters below the same path prefix, for a name that may be mistyped. */
export async function describeOtherClusters(repository: Repository, signal: AbortSignal): Promise<string[]> {
  const { pathPrefix } = repository.location;
  const found = new Set<string>();
  let count = 0;
  try {
    for await (const { key } of repository.objectsBelow(pathPrefix && `${pathPrefix}/`, signal)) {
      const parts = parseObjectKey(key);
      if (parts?.pathPrefix === pathPrefix)
        found.add(`--namespace=${parts.namespace} --cluster=${parts.cluster}`);
      if (++count >= MAX_OBJECTS || found.size >= MAX_CLUSTERS) break;
    }
  } catch {
    // The smallest policy allows no listing beyond the cluster's own folder.
    signal.throwIfAborted();
  }
  return [...found].map((flags) => `there are backups with ${flags}`);
}
