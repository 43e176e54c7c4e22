/** Why a backup has nothing at a path that a user has named, and what may be meant. A restore never acts on a guess. */
import { firstNames } from '../../../base/first-names.ts';
import { likeness } from '../../../base/likeness.ts';

/** From which likeness a path counts as a typo of another. */
const MIN_LIKENESS = 0.6;

const bare = (path: string): string => path.replace(/\/$/, '');
const lastName = (path: string): string => bare(path).toLowerCase().replace(/.*\//, '');

/** Each cause with the test for the paths that it leads to, the most certain first. */
function causesOf(typed: string): [cause: string, isNear: (path: string) => boolean][] {
  const lower = typed.toLowerCase();
  const mount = typed.replace(/(?<=^|\/)sys\/(?:mounts\/|(?=auth\/))/, '').replace(/\/tune$/, '');
  const [beforeStar = ''] = typed.split('*');
  return [
    ['Each path needs a flag of its own', (path) => typed.includes(',') && typed.split(',').includes(bare(path))],
    ['A path takes no *', (path) => typed.includes('*') && path.startsWith(beforeStar)],
    [
      'Upper and lower case differ',
      (path) => `${lower}/`.startsWith(`${bare(path).toLowerCase()}/`) && !`${typed}/`.startsWith(path),
    ],
    ['Name the mount itself, not its settings', (path) => bare(path) === mount],
    ['It is a folder: name each item in it, or take --only-missing', (path) => path.startsWith(`${typed}/`)],
    ['The path begins differently', (path) => lastName(path) === lastName(typed)],
    ['It may be misspelt', (path) => likeness(lastName(path), lastName(typed)) >= MIN_LIKENESS],
  ];
}

/**
 * The cause and the near matches, in sentences without the last period; undefined if nothing is near.
 * @param paths those that could have been named, from the root namespace like `typed`
 * @param namespace the user's, with its final slash. Matches are shown as they would be typed there.
 * @param holder what has those paths
 */
export function describeNearPaths(
  typed: string,
  paths: readonly string[],
  namespace: string,
  holder: 'backup' | 'plan' = 'backup',
): string | undefined {
  const own = paths.flatMap((path) => (path.startsWith(namespace) && path.slice(namespace.length)) || []);
  for (const [cause, isNear] of causesOf(typed.slice(namespace.length))) {
    const near = own.filter(isNear);
    if (near.length > 0) return `${cause}. The ${holder} has ${firstNames(near, 5)}`;
  }
  return undefined;
}
