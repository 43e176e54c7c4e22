/** What a plan warns of for single items. */
import type { Caution } from '../common/cautions.ts';
import { printableName } from '../common/names.ts';
import type { ItemComparison } from '../kinds/kind.ts';
import type { LiveServer } from '../live/server.ts';
import { cautionsOfTuning, type TuningPlan } from '../live/tuning.ts';
import type { ItemDestination } from './destination.ts';
import type { KnownItem, PlannedItem } from './plan.ts';

/** What will not be as the backup has it. @param comparison the latest of this item */
export function cautionsOfItem(
  item: KnownItem,
  comparison: ItemComparison | undefined,
  { isMove }: Pick<ItemDestination, 'isMove'>,
): Caution[] {
  const { dropped = [] } = comparison ?? {};
  const { kind, name, lostFields = [] } = item;
  const lacking = dropped.length > 0 && {
    text: `this server has no field ${dropped.join(', ')}, so that is dropped`,
    endsRestriction: isMove !== true,
  };
  const lost = lostFields.length > 0 && { text: `its stored field ${lostFields.join(', ')} does not come back` };
  return [lacking, lost]
    .filter((each) => each !== false)
    .map((each) => ({ ...each, text: printableName(`${kind.noun[0]} ${name}: ${each.text}`) }));
}

/**
 * What a plan warns of. A restriction ends only by a write of this run: what is there already is only named, and so is
 * a change that a user has made to the tuning of the backup's own mount.
 */
export async function cautionsOfPlan(
  live: LiveServer,
  plan: readonly PlannedItem[],
  tuning: TuningPlan | undefined,
  destination: ItemDestination,
): Promise<Caution[]> {
  const onlyNamed = ({ text }: Caution): Caution => ({ text });
  const ofItems = plan.flatMap((item) => {
    const cautions = item.state === 'forbidden' ? [] : cautionsOfItem(item, item.comparison, destination);
    return item.willWrite ? cautions : cautions.map(onlyNamed);
  });
  const wanted = plan.filter(({ willWrite }) => willWrite);
  for (const [kind, items] of Map.groupBy(wanted, (item) => item.kind))
    ofItems.push(...((await kind.cautionsOf?.({ ...destination, live }, items)) ?? []));
  const grantsAccess = wanted.some(({ kind }) => kind.grantsAccess === true);
  const ofTuning = cautionsOfTuning(tuning);
  return [...(grantsAccess && destination.isOwn !== true ? ofTuning : ofTuning.map(onlyNamed)), ...ofItems];
}

/** The cautions that have turned out only at the writes. @param sent the comparison before each write */
export function laterCautions(
  cautions: readonly Caution[],
  destination: ItemDestination,
  sent: ReadonlyMap<PlannedItem, ItemComparison>,
): Caution[] {
  const shown = new Set(cautions.map(({ text }) => text));
  const all = [...sent].flatMap(([item, comparison]) => cautionsOfItem(item, comparison, destination));
  return all.filter(({ text }) => !shown.has(text));
}
