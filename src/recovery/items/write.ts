import { asFailure, Failure } from '../../base/failure.ts';
import { isSameJson } from '../../base/json.ts';
import { printableName } from '../common/names.ts';
import type { ItemComparison, ItemTarget, LiveState } from '../kinds/kind.ts';
import { IS_MISSING, writeAndCheck } from '../live/checked-write.ts';
import { enableEngine } from '../live/enable.ts';
import type { LiveServer } from '../live/server.ts';
import { recorderFor, type Writes } from '../live/writes.ts';
import type { ItemDestination } from './destination.ts';
import { ABSENT, pathIn, type PlannedItem } from './plan.ts';

/** What became of the writes of a plan. */
export interface ItemWrites extends Writes<PlannedItem> {
  /** Those that turned out to need no write. The plan for an engine that is gone cannot know them. */
  readonly kept: Set<PlannedItem>;
}

/** A failure has so many lines of a comparison. */
const SHOWN_DETAILS = 10;

/** Carries out a plan as far as it can, one item after the other: later ones refer to earlier ones. Never rejects. */
export async function writeItems(
  live: LiveServer,
  destination: ItemDestination,
  wanted: readonly PlannedItem[],
  log: (line: string) => void,
): Promise<ItemWrites> {
  const target: ItemTarget = { live, namespace: destination.namespace, mount: destination.mount, log };
  const writes: ItemWrites = { written: new Set(), kept: new Set(), failed: new Map() };
  const record = recorderFor(writes, wanted.length, log);
  const write = (item: PlannedItem): Promise<void> =>
    record(item, async () => {
      const end = await writeItem(target, item);
      if (end === 'kept') writes.kept.add(item);
      return end;
    });
  try {
    if (wanted.length > 0 && destination.action === 'enable') await enableEngine(live, destination, destination.enable);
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
  const { kind } = item;
  const path = pathIn(target, item);
  let before: ItemComparison | undefined;
  let sent: ItemComparison | undefined;
  await writeAndCheck(target.live, {
    path,
    send: async () => {
      before = await kind.compare(target, item);
      if (IS_THERE.has(before.state)) return;
      requireAsPlanned(path, item, before);
      sent = before;
      await kind.write(target, item, before);
    },
    findDifference: async () => {
      if (sent === undefined) return before !== undefined && IS_THERE.has(before.state) ? undefined : IS_MISSING;
      return differenceIn(await (kind.readBack?.(target, item, sent) ?? kind.compare(target, item)));
    },
  });
  return sent === undefined && before?.state === 'kept' ? 'kept' : 'written';
}

const IS_THERE: ReadonlySet<LiveState> = new Set(['same', 'kept']);

function requireAsPlanned(path: string, { state, comparison }: PlannedItem, now: ItemComparison): void {
  if (ABSENT.has(now.state) || (now.state === state && isSameJson(now.found, comparison?.found))) return;
  throw new Failure('config', `${path}: was changed in the meantime`, {
    hint: 'Run the command again to see what it is now.',
  });
}

function differenceIn({ state, details = [] }: ItemComparison): string | undefined {
  if (IS_THERE.has(state)) return undefined;
  if (state === 'missing') return IS_MISSING;
  const shown = details.slice(0, SHOWN_DETAILS).map(printableName).join('; ');
  return `it differs from the backup${shown && ` (${shown})`}`;
}
