import { asFailure, Failure } from '../../base/failure.ts';
import { isSameJson } from '../../base/json.ts';
import type { Words } from '../../base/words.ts';
import { printableName } from '../common/names.ts';
import type { ItemComparison, ItemTarget, LiveState } from '../kinds/kind.ts';
import { changedMeanwhile, IS_MISSING, writeAndCheck } from '../live/checked-write.ts';
import { enableEngine } from '../live/enable.ts';
import type { LiveServer } from '../live/server.ts';
import { type TuningPlan, writeTuning } from '../live/tuning.ts';
import { recorderFor, type Writes } from '../live/writes.ts';
import { cautionsOfItem } from './cautions.ts';
import type { ItemDestination } from './destination.ts';
import { ABSENT, pathIn, type PlannedItem } from './plan.ts';

/** What became of the writes of a plan. */
export interface ItemWrites extends Writes<PlannedItem> {
  /** The items that turned out to need no write. The plan for an engine that is gone cannot know them. */
  readonly kept: Set<PlannedItem>;
  /** For each item that was sent, the comparison right before that. */
  readonly sent: Map<PlannedItem, ItemComparison>;
  isTuned: boolean;
}

/** What a run writes, and where it reports. */
export interface ItemWriting {
  readonly destination: ItemDestination;
  readonly wanted: readonly PlannedItem[];
  readonly tuning?: TuningPlan | undefined;
  /** Whether a restriction may end that the plan has not shown. */
  readonly mayWeaken?: boolean | undefined;
  readonly log: (line: Words) => void;
}

/** The `reason` of a failure for an item that was left out, since a restriction would not hold. */
export const WOULD_WEAKEN = 'would-weaken';

/** The most lines of a comparison that a failure shows. */
const SHOWN_DETAILS = 10;

/** Carries out a plan as far as it can, one item after the other: later ones refer to earlier ones. Never rejects. */
export async function writeItems(live: LiveServer, writing: ItemWriting): Promise<ItemWrites> {
  const { destination, wanted, tuning, log } = writing;
  const target: ItemTarget = { ...destination, live, log };
  const writes: ItemWrites = {
    written: new Set(),
    kept: new Set(),
    sent: new Map(),
    failed: new Map(),
    isTuned: false,
  };
  const record = recorderFor(writes, wanted.length, log);
  const writeAll = async (items: readonly PlannedItem[]): Promise<void> => {
    for (const item of items) await record(item, () => writeItem(target, item, writing, writes));
  };
  try {
    if (wanted.length > 0 && destination.action === 'enable')
      await enableEngine(live, destination, destination.enable ?? {}, log);
    writes.isTuned = await writeTuning(live, tuning, log);
    const guards = new Set(wanted.flatMap(({ kind }) => kind.guard ?? []));
    const checks = await Promise.all(Array.from(guards, (guard) => guard(target)));
    for (const [kind, items] of Map.groupBy(wanted, (item) => item.kind))
      await (kind.around?.(target, items.length, () => writeAll(items)) ?? writeAll(items));
    for (const check of checks) await check();
  } catch (error) {
    writes.stopped = asFailure(error);
  }
  return writes;
}

/** Replaces only what the plan has shown. An earlier write of the run may have brought the item, or a part of it. */
async function writeItem(
  target: ItemTarget,
  item: PlannedItem,
  writing: ItemWriting,
  { sent, kept, failed }: ItemWrites,
): Promise<'written' | 'kept'> {
  const { kind } = item;
  const path = pathIn(target, item);
  let before: ItemComparison | undefined;
  await writeAndCheck(target.live, {
    path,
    send: async () => {
      before = await kind.compare(target, item);
      if (IS_THERE.has(before.state)) return;
      requireAsPlanned(path, item, before);
      if (writing.mayWeaken !== true) requireNoWeaker(item, before, writing.destination, failed);
      if (!sent.has(item)) sent.set(item, before);
      await kind.write(target, item, before);
    },
    findDifference: async () => {
      const first = sent.get(item);
      if (first === undefined) return before !== undefined && IS_THERE.has(before.state) ? undefined : IS_MISSING;
      return differenceIn(await (kind.readBack?.(target, item, first) ?? kind.compare(target, item)));
    },
  });
  if (sent.has(item) || before?.state !== 'kept') return 'written';
  kept.add(item);
  return 'kept';
}

const IS_THERE: ReadonlySet<LiveState> = new Set(['same', 'kept']);

function requireAsPlanned(path: string, { state, comparison }: PlannedItem, now: ItemComparison): void {
  if (ABSENT.has(now.state) || (now.state === state && isSameJson(now.found, comparison?.found))) return;
  throw changedMeanwhile(path);
}

/**
 * Refuses what the question has not covered: an engine that was gone could not be asked for its fields, and the plan
 * could not know which writes would fail.
 */
function requireNoWeaker(
  item: PlannedItem,
  now: ItemComparison,
  destination: ItemDestination,
  failed: ItemWrites['failed'],
): void {
  const { kind, name } = item;
  const shown = new Set(cautionsOfItem(item, item.comparison, destination).map(({ text }) => text));
  const unshown = cautionsOfItem(item, now, destination).find((each) => each.endsRestriction && !shown.has(each.text));
  const lacking = kind.restrictedBy && failed.keys().find((other) => other.kind === kind.restrictedBy);
  const problem = lacking
    ? `${kind.noun[0]} ${name}: would come back without the ${lacking.kind.noun[0]} ${lacking.name}`
    : unshown?.text;
  if (problem === undefined) return;
  throw new Failure('config', problem, {
    reason: WOULD_WEAKEN,
    hint: 'To write it anyway, add --allow-lost-restrictions.',
  });
}

function differenceIn({ state, details = [] }: ItemComparison): string | undefined {
  if (IS_THERE.has(state)) return undefined;
  if (state === 'missing') return IS_MISSING;
  const shown = details.slice(0, SHOWN_DETAILS).map(printableName).join('; ');
  return `it differs from the backup${shown && ` (${shown})`}`;
}
