/** Notices a folder whose volume is not mounted. Its files go to the disk below, and the next mount hides them. */
import { readFile, realpath } from 'node:fs/promises';
import { Failure } from '../../base/failure.ts';

/** The tables of Linux: what is to be mounted, and what is. */
const TABLES = { wanted: '/etc/fstab', mounted: '/proc/self/mounts' };

/** The failure for a folder at or below a mount point of `fstab` at which nothing is mounted. */
export async function unmountedFailure(folder: string, tables = TABLES): Promise<Failure | undefined> {
  const [wanted, mounted] = await Promise.all([mountPointsIn(tables.wanted), mountPointsIn(tables.mounted)]);
  if (mounted.length === 0) return undefined;
  const path = await resolved(folder);
  const points = await Promise.all(wanted.filter((point) => !mounted.includes(point)).map(resolved));
  const point = points.find((each) => !mounted.includes(each) && `${path}/`.startsWith(`${each}/`));
  if (point === undefined) return undefined;
  return new Failure(
    'store-failed',
    `${point} is in ${tables.wanted}, but is not mounted, so ${folder} is on another disk`,
    {
      hint: 'Move away what is stored there, mount the volume, and run this again.',
    },
  );
}

/** The second field of each line, in which a space stands as `\040`. Empty without the file, as in a container. */
async function mountPointsIn(table: string): Promise<string[]> {
  const text = await readFile(table, 'utf8').catch(() => '');
  return [...text.matchAll(/^[ \t]*[^#\s]\S*[ \t]+(\/\S*)/gm)].map(([, point = '']) =>
    point.replaceAll(/\\([0-7]{3})/g, (_all, code: string) => String.fromCharCode(parseInt(code, 8))),
  );
}

const resolved = (path: string): Promise<string> => realpath(path).catch(() => path);
