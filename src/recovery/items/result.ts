/** What a run says after its writes. */
import { note, warning } from '../../base/words.ts';
import { lossesIn } from '../common/cautions.ts';
import type { RecoverTerminal } from '../common/run.ts';
import type { LiveServer } from '../live/server.ts';
import { groupUnwritten } from '../live/writes.ts';
import { offerCommands, type SourcedFlags } from '../ways/offers.ts';
import { laterCautions } from './cautions.ts';
import { describeDefect, findDefects } from './defects.ts';
import { countItems, nameItems, warningsAboutItems } from './describe.ts';
import { failureAfter, type ItemsOutcome, type Planned, reportOfPlan } from './outcome.ts';
import type { PlannedItem } from './plan.ts';
import { type ItemWrites, WOULD_WEAKEN } from './write.ts';

/** Checks whether what is there now works, and says what is not as it was. */
export async function showResult(
  live: LiveServer,
  planned: Planned,
  writes: ItemWrites,
  { flags, log }: Pick<RecoverTerminal, 'log'> & { readonly flags: SourcedFlags },
): Promise<ItemsOutcome> {
  const { found, destination, maySee } = planned;
  const plan = planned.plan.map((item) => (writes.kept.has(item) ? asKept(item) : item));
  const later = laterCautions(planned.cautions, destination, writes.sent);
  const defects = await findDefects({ ...destination, live, isGone: false }, plan, writes, log);
  const cures = await offerCommands(live, lossesIn(defects), found, flags);
  const done = { ...planned, plan, cautions: [...planned.cautions, ...later], defects, cures };
  const report = reportOfPlan(done, writes);
  log(`\n${destination.to ?? found.path}: ${describeResult(done, writes)}`);
  for (const limit of report.limits ?? []) log(note(limit));
  const warnings = [
    ...later.map(({ text }) => text),
    ...defects.map(describeDefect),
    ...leftovers(done, writes),
    ...restOfEngine(done, writes),
    ...warningsAboutItems(found, maySee),
  ];
  for (const line of warnings) log(warning(line));
  return { report, failure: failureAfter(done, writes) };
}

function asKept(item: PlannedItem): PlannedItem {
  return { ...item, state: 'kept', willWrite: false };
}

function describeResult({ plan, tuning }: Planned, { written, failed, stopped, isTuned }: ItemWrites): string {
  if (written.size > 0) return `${countItems([...written])} written`;
  // A write that has failed may have left a part.
  if (failed.size > 0 || stopped !== undefined) return 'nothing is known to be back';
  if (isTuned) return 'only its tuning was written';
  const isSame = tuning === undefined && plan.length > 0 && plan.every(({ state }) => state === 'same');
  // A backup that was made after a mistake has the wrong policy too.
  const earlier =
    '. OpenBao has all of this backup already. ' +
    'For an earlier state, add --before or --backup: the command changes shows which backup has it.';
  return `nothing was written${isSame ? earlier : ''}`;
}

/** What is not as it was in the backup, beyond what the failure says. */
function leftovers({ found, plan, maySee }: Planned, writes: ItemWrites): string[] {
  if (!found.path.endsWith('/')) return [];
  const changed = plan.filter(({ state, willWrite }) => state === 'changed' && !willWrite);
  const left = groupUnwritten(
    plan.filter(({ willWrite }) => willWrite),
    writes,
  );
  return [
    ...nameItems(changed, ' changed since the backup, and not overwritten', maySee).map(
      (line) => `${line}. To replace what OpenBao has, add --overwrite`,
    ),
    ...Array.from(left, ([label, items]) => nameItems(items, ` ${label}`, maySee)).flat(),
    // The failure has only the first cause.
    ...[...writes.failed.values()]
      .slice(1)
      .filter(({ reason }) => reason === WOULD_WEAKEN)
      .map(({ message, hint }) => `${message}. ${hint}`),
  ];
}

/**
 * Says how many more items the backup has in an engine that was enabled again. Such an engine has only what this and
 * earlier runs have brought back.
 */
function restOfEngine({ found, destination, userNamespace }: Planned, { written }: ItemWrites): string[] {
  const { others, enable } = found;
  const isSuccessor = enable !== undefined && destination.isOwn !== true && destination.to === undefined;
  if (!isSuccessor || others === 0 || written.size === 0) return [];
  const engine = (found.namespace + found.mount).slice(userNamespace.length);
  return [
    `the backup has ${others} more in this engine, which was enabled again. ` +
      `For those, recover ${engine} with --recursive`,
  ];
}
