import { shortId } from '../../src/archive/short-id.ts';
import type { Scene } from '../model/scene.ts';
import type { Observed, Report, Run } from '../world/observations.ts';
import { folderOf } from '../world/site.ts';
import type { Checker, Violated } from './checker.ts';

type Losses = NonNullable<NonNullable<Report['keptLosses']>['losses']>;

/** The date until which a run has said that a backup stays, and when it said so. Both are milliseconds since 1970. */
interface Promised {
  readonly until: number;
  readonly at: number;
}

/**
 * The date that a run has given for a kept backup never moves earlier, and the backup stays until then, unless a person
 * accepts a later one.
 */
export const keptDate: Checker = {
  name: 'kept-date',
  isFinal: true,
  start(scene, violated) {
    /** By the folder and the short ID of the backup. */
    const promised = new Map<string, Promised>();
    return {
      observe(observation) {
        if (observation.type === 'run') checkReport(scene, observation.run, promised, violated);
        if (observation.type === 'object') checkDeletion(scene, observation, promised, violated);
      },
    };
  },
};

/** Returns the kept losses of a run of production that could store their dates. */
function storedLosses({ world }: Scene, { args: [command], process, report = {} }: Run): Losses {
  const isOwn = (command === 'backup' || command === 'prune') && process.launch.owner === 'production';
  const isStored = report.failure === undefined && world.mayBackups('write', 'list');
  return (isOwn && isStored && report.keptLosses?.losses) || [];
}

function checkReport(scene: Scene, run: Run, promised: Map<string, Promised>, violated: Violated): void {
  const { world, site, model } = scene;
  for (const { backup, until } of storedLosses(scene, run)) {
    if (backup === undefined || until === undefined) continue;
    const name = folderOf(site.settings) + backup;
    const earlier = promised.get(name);
    if (earlier !== undefined && earlier.at > model.acceptedAt && Date.parse(until) < earlier.until)
      violated('earlier', `${backup} was to stay until ${new Date(earlier.until).toISOString()}, and now ${until}`);
    promised.set(name, { until: Date.parse(until), at: world.clock.now() });
  }
}

function checkDeletion(
  { world, site, model }: Scene,
  { bucket, change: { key, before, now }, by }: Observed<'object'>,
  promised: ReadonlyMap<string, Promised>,
  violated: Violated,
): void {
  const snapshot = model.snapshots.in(before?.body);
  if (snapshot === undefined || now !== undefined || by === undefined || bucket !== site.settings.bucket) return;
  const { until = 0 } = promised.get(folderOf(site.settings) + shortId(key)) ?? {};
  if (until > world.clock.now() && model.acceptedAt < snapshot.taken)
    violated('deleted', `${key} is deleted, which was to stay until ${new Date(until).toISOString()}`);
}
