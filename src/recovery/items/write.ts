import { asFailure, Failure } from '../../base/failure.ts';
import { isSameJson } from '../../base/json.ts';
import type { ItemTarget } from '../kinds/kind.ts';
import type { LiveServer } from '../live/server.ts';
import { isOfOneWrite, progressOf } from '../live/writes.ts';
import { enableEngine, type ItemDestination } from './destination.ts';
import { ABSENT, pathIn, type PlannedItem } from './plan.ts';

/** What became of the writes of a plan. */
export interface ItemWrites {
  /** The items that the live server has now. */
  readonly written: Set<PlannedItem>;
  /** Those that turned out to need no write. The plan for an engine that is gone cannot know them. */
  readonly kept: Set<PlannedItem>;
  readonly failed: Map<PlannedItem, Failure>;
  /** Why the remaining writes were not tried. */
  stopped?: Failure;
}

/** Carries out a plan as far as it can, one item after the other: later ones refer to earlier ones. Never rejects. */
export async function writeItems(
  live: LiveServer,
  destination: ItemDestination,
  wanted: readonly PlannedItem[],
  log: (line: string) => void,
): Promise<ItemWrites> {
  const target: ItemTarget = { live, namespace: destination.namespace, mount: destination.mount, log };
  const writes: ItemWrites = { written: new Set(), kept: new Set(), failed: new Map() };
  const progress = progressOf(wanted.length, log);
  const write = async (item: PlannedItem): Promise<void> => {
    try {
      if ((await writeItem(target, item)) === 'kept') writes.kept.add(item);
      else progress(writes.written.add(item).size);
    } catch (error) {
      const failure = asFailure(error);
      if (!isOfOneWrite(failure)) throw failure;
      writes.failed.set(item, failure);
    }
  };
  try {
    if (wanted.length > 0) await enableEngine(live, destination);
    for (const [kind, items] of Map.groupBy(wanted, (item) => item.kind)) {
      const writeAll = async (): Promise<void> => {
        for (const item of items) await write(item);
      };
      await (kind.around?.(target, items.length, writeAll) ?? writeAll());
    }
  } catch (error) {
    writes.stopped = asFailure(error);
  }
  return writes;
}

/** Replaces only what the plan has shown. An earlier write of the run may have brought the item, or a part of it. */
async function writeItem(target: ItemTarget, item: PlannedItem): Promise<'written' | 'kept'> {
  const now = await item.kind.compare(target, item);
  if (now.state === 'kept') return 'kept';
  if (now.state === 'same') return 'written';
  const isAsPlanned = now.state === item.state && isSameJson(now.found, item.comparison?.found);
  if (!ABSENT.has(now.state) && !isAsPlanned) {
    throw new Failure('config', `${pathIn(target, item)}: was changed in the meantime`, {
      hint: 'Run the command again to see what it is now.',
    });
  }
  await item.kind.write(target, item, now);
  return 'written';
}
