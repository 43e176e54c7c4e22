import { shortId } from '../../src/archive/short-id.ts';
import type { Backup } from '../model/backups.ts';
import type { Scene } from '../model/scene.ts';
import type { Observed, Run } from '../world/observations.ts';
import { folderOf } from '../world/site.ts';
import { type Checker, some, type Violated } from './checker.ts';

/** What the checker remembers. Times are in milliseconds since the epoch. */
interface Memory {
  /** For each ID that a snapshot of production has had: when the first one without it was taken, if there is one. */
  readonly goneAt: Map<string, number | undefined>;
  /** When an alarm last named each backup, by the backup's short ID. */
  readonly namedAt: Map<string, number>;
}

/**
 * A backup that is the last sound one with an ID, or that an alarm has named, is not deleted within its period, unless
 * a person has accepted that.
 */
export const lastBeforeLoss: Checker = {
  name: 'last-before-loss',
  isFinal: true,
  start(scene, violated) {
    const memory: Memory = { goneAt: new Map(), namedAt: new Map() };
    return {
      observe(observation) {
        if (observation.type === 'run') noteAlarm(scene, observation.run, memory);
        if (observation.type !== 'object' || !isOwn(scene, observation)) return;
        const { key, before, now } = observation.change;
        const [stored, deleted] = [now, before].map((object) => scene.model.snapshots.in(object?.body));
        if (stored?.isOfProduction === true) noteIds(stored, memory);
        if (deleted?.isOfProduction === true && now === undefined)
          checkDeletion(scene, { key, snapshot: deleted }, memory, violated);
      },
    };
  },
};

/** Whether one of our programs has changed production's folder in the first store. */
function isOwn({ site: { settings } }: Scene, { bucket, change, by }: Observed<'object'>): boolean {
  const isInFolder = bucket === settings.bucket && change.key.startsWith(folderOf(settings));
  return isInFolder && by !== undefined && by.launch.owner !== 'clone';
}

function noteIds({ ids, taken }: Backup['snapshot'], { goneAt }: Memory): void {
  for (const [id, time] of goneAt) goneAt.set(id, time ?? taken);
  for (const id of ids) goneAt.set(id, undefined);
}

function noteAlarm({ world }: Scene, { args, process, report }: Run, { namedAt }: Memory): void {
  if (args[0] !== 'backup' || process.launch.owner !== 'production') return;
  for (const { backup, until } of report?.held?.losses ?? [])
    if (backup !== undefined && until === undefined) namedAt.set(backup, world.clock.now());
}

function checkDeletion({ world, model }: Scene, { key, snapshot }: Backup, memory: Memory, violated: Violated): void {
  if (model.acceptedAt >= snapshot.taken || model.damaged.has(key)) return;
  const isRunning = (start: number | undefined): boolean =>
    start !== undefined && !model.keptLosses.isPeriodOver(start, world.clock.now());
  const later = model
    .backups()
    .filter((other) => other.snapshot.taken > snapshot.taken && !model.damaged.has(other.key));
  const last = [...snapshot.ids].filter(
    (id) => isRunning(memory.goneAt.get(id)) && !later.some((other) => other.snapshot.ids.has(id)),
  );
  if (last.length > 0) violated('with-id', `${key} is deleted, the last backup with ${some(last)}`);
  else if (isRunning(memory.namedAt.get(shortId(key)))) violated('named', `${key} is deleted, which an alarm named`);
}
