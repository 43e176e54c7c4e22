import { shortId } from '../../src/archive/short-id.ts';
import type { Snapshot } from '../model/backups.ts';
import type { Scene } from '../model/scene.ts';
import type { Run } from '../world/observations.ts';
import { type Checker, some, type Violated } from './checker.ts';
import { couldCompare } from './green-backup.ts';

/**
 * An offer to accept a backup names each lost engine once, or counts it among those that did not fit. For each it names
 * the newest backup with that engine's secrets.
 */
export const fullOffer: Checker = {
  name: 'full-offer',
  start: (scene, violated) => ({
    observe(observation) {
      if (observation.type === 'run' && isOfProduction(observation.run) && couldCompare(scene))
        checkOffer(scene, observation.run, violated);
    },
  }),
};

function isOfProduction({ program, args, process }: Run): boolean {
  return program === 'executor' && args[0] === 'backup' && process.launch.owner === 'production';
}

function checkOffer(scene: Scene, { report }: Run, violated: Violated): void {
  const { key = '', losses = [] } = report?.held ?? {};
  const offered = scene.model.backups().find((backup) => backup.key === key)?.snapshot;
  if (offered === undefined) return;
  const named = losses.flatMap(({ engine }) => engine ?? []);
  if (new Set(named).size < named.length)
    violated('named-twice-in-offer', `the offer to accept ${key} names an engine twice: ${some(named)}`);
  for (const loss of losses) checkAdvisedBackup(scene, offered, loss, violated);
  const { listed, more } = listedIn(report);
  const unnamed = [...enginesGivenUp(scene, offered, seemingLater(scene, key, losses))].filter(
    ([id]) => !listed.has(id),
  );
  if (unnamed.length > more)
    violated(
      'unnamed-in-offer',
      `the offer to accept ${key} does not name ${some(unnamed.map(([id, path]) => `${path}/ (${id})`))}`,
    );
}

function checkAdvisedBackup(
  { model }: Scene,
  offered: Snapshot,
  { engine, backup }: { readonly engine?: string; readonly backup?: string },
  violated: Violated,
): void {
  const secretsOf = ({ engines, secrets }: Snapshot): Set<string> =>
    new Set(secrets.values().filter((secret) => engines.get(secret.replace(/\/.*/, '')) === engine));
  const earlier = model.comparableWith(offered).filter(({ snapshot }) => secretsOf(snapshot).size > 0);
  const advised = earlier.find(({ key }) => shortId(key) === backup);
  const newest = earlier.at(-1);
  if (advised === undefined || newest === undefined || secretsOf(offered).size > 0) return;
  const missed = secretsOf(newest.snapshot).difference(secretsOf(advised.snapshot));
  if (missed.size > 0)
    violated('outdated-backup', `the offer names ${advised.key}, but the newer ${newest.key} has ${some(missed)}`);
}

/** The engines that a report lists, as held or as kept for a time, and how many did not fit. */
function listedIn({ held, keptLosses }: Run['report'] = {}): {
  listed: Set<string | undefined>;
  more: number;
} {
  const lists = [held, keptLosses].flatMap((list) => list ?? []);
  return {
    listed: new Set(lists.flatMap(({ losses = [] }) => losses.map(({ engine }) => engine))),
    more: lists.reduce((sum, { moreLosses = 0 }) => sum + moreLosses, 0),
  };
}

/**
 * The keys of the backups that seem to follow the offered one, because its clock was behind, and that the offer names
 * as those of other servers. Their Raft log cannot correct the dates, and the acceptance does not release them.
 */
function seemingLater(
  { model }: Scene,
  offered: string,
  losses: readonly { readonly engine?: string; readonly backup?: string }[],
): Set<string> {
  const named = new Set(losses.flatMap(({ engine, backup }) => (engine === undefined ? backup : [])));
  const later = model.backups().flatMap(({ key }) => (key > offered ? key : []));
  return new Set(later.some((key) => named.has(shortId(key))) ? later : []);
}

/**
 * The paths of the lost engines that an earlier backup of the same cluster has, by their IDs. Another cluster is given
 * up as a whole.
 * @param staying the keys of backups that the acceptance does not release
 */
function enginesGivenUp({ model }: Scene, offered: Snapshot, staying: ReadonlySet<string>): Map<string, string> {
  const earlier = model
    .backups()
    .filter(({ key }) => !staying.has(key))
    .map(({ snapshot }) => snapshot)
    .filter(({ isOfProduction, clusterId }) => isOfProduction && clusterId === offered.clusterId)
    .filter(({ taken }) => taken < offered.taken)
    // A secret that was recovered into a new engine is lost with that one.
    .toSorted((one, other) => other.taken - one.taken);
  const found = new Map<string, string>();
  for (const secret of model.protectedLosses()) {
    const [path = ''] = secret.split('/');
    const id = earlier.find(({ secrets }) => secrets.has(secret))?.engines.get(path);
    if (id !== undefined && id !== offered.engines.get(path)) found.set(id, path);
  }
  return found;
}
