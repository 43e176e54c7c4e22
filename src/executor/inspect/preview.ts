import type { Preview } from '../../api/preview.ts';
import { compareContents } from './compare.ts';
import { type Contents } from './contents.ts';

const VERSIONS = 'versions of secrets';

/**
 * What replacing the live data with a backup would change.
 * @param unfinished the UUIDs of the engines that were not compared completely
 */
export function previewOf(backup: Contents, live: Contents, unfinished: ReadonlySet<string>): Omit<Preview, 'backup'> {
  // A secret whose value differs is listed once, and not again for its versions.
  const isAlike = ([name]: readonly [string, unknown]): boolean => backup.secrets.get(name) === live.secrets.get(name);
  const alike = (side: Contents): Contents => ({
    ...side,
    histories: new Map([...side.histories].filter(isAlike)),
  });
  const before = alike(live);
  const after = alike(backup);
  const { parts, items, clusters, skipped, unreadable } = compareContents(before, after);
  const effects = Object.entries({ ...parts, ...items }).map(
    ([part, { removed, changed, added }]) =>
      [part, { disappears: removed, changes: changed, comesBack: added }] as const,
  );
  // A comparison lists only the versions that are lost.
  const reverse = compareContents(after, before);
  const versions = {
    disappears: parts[VERSIONS].removed,
    changes: [],
    comesBack: reverse.parts[VERSIONS].removed,
  };
  return {
    ...(clusters && { clusters: { backup: clusters.to, live: clusters.from } }),
    parts: { ...Object.fromEntries(effects), [VERSIONS]: versions },
    losses: reverse.losses,
    skipped,
    unreadable,
    unfinished: [...backup.engineIds].filter(([, uuid]) => unfinished.has(uuid)).map(([path]) => path),
  };
}
