/** Whether all is back after a recovery of items, and the report that says what is. */
import type { RecoveredItems } from '../../api/recovered-items.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { joinWords, type Words } from '../../base/words.ts';
import type { Caution, Defect } from '../common/cautions.ts';
import { leadingNames, type MaySee, printableName } from '../common/names.ts';
import { pathInMount } from '../kinds/kinds.ts';
import { forbiddenTuningFailure, reportTuning, type TuningPlan, type TuningReport } from '../live/tuning.ts';
import { failureOfWrites, reportUnchecked } from '../live/writes.ts';
import { defectFailure } from './defects.ts';
import { countItems, nameItems } from './describe.ts';
import type { ItemDestination } from './destination.ts';
import { pathIn, type PlannedItem } from './plan.ts';
import type { ItemWrites } from './write.ts';

/** One item in a report. */
export interface ReportedItem {
  readonly kind: string;
  /** From the root namespace. */
  readonly path: string;
  readonly state: PlannedItem['state'] | 'unreadable';
  readonly written: boolean;
  readonly details?: readonly string[] | undefined;
}

/** The JSON output of `recover` for items. It has no content, and only names that the token may see. */
export interface ItemsReport
  extends
    Pick<RecoveredItems, 'path' | 'backup' | 'made' | 'damaged' | 'moved' | 'rolledBackTo' | 'unread'>,
    TuningReport {
  /** Items that were written to the file, or to the live server and read back. */
  readonly written: number;
  /** Items that were to be written, and are not known to be back. */
  readonly left: number;
  /** The items in `left` that may be back, but could not be read. */
  readonly notChecked?: number;
  /** With `--to`: the destination, from the root namespace. */
  readonly to?: string;
  /** Absent with `--file`. */
  readonly engineAction?: ItemDestination['action'];
  /** Older backups, with the number of further items in each. */
  readonly older: readonly { readonly backup: string; readonly count: number }[];
  /** Older backups, with the number of items in each that have been made again under the same name. */
  readonly recreated: ItemsReport['older'];
  /** What will not be, or is not, as the backup has it. */
  readonly warnings?: readonly string[];
  /** What is there, and does not work as it did. */
  readonly defects?: readonly string[];
  /** What does not come back with the written items. */
  readonly limits?: readonly string[];
  readonly items: readonly ReportedItem[];
}

/** The end of a recovery. Without a failure, it is complete for its backup. */
export interface ItemsOutcome {
  readonly report: ItemsReport;
  readonly failure?: Failure | undefined;
}

/** A plan, and what it was made of. */
export interface Planned {
  readonly found: RecoveredItems;
  readonly destination: ItemDestination;
  readonly plan: readonly PlannedItem[];
  readonly tuning: TuningPlan | undefined;
  /** What the plan shows before the question. */
  readonly cautions: readonly Caution[];
  /** Known only after the writes. */
  readonly defects?: readonly Defect[];
  /** The lines with the commands that bring back what those lack. */
  readonly cures?: readonly Words[];
  readonly maySee: MaySee;
  /** What the paths that the user types are relative to. */
  readonly userNamespace: string;
  /** The other ways back for something that this run cannot bring. */
  readonly otherWays?: Words | undefined;
}

/** The part of a report that the search decides. */
export function reportOfSearch(found: RecoveredItems, maySee: MaySee): Omit<ItemsReport, 'written' | 'left'> {
  const { path, backup, made, damaged, moved, rolledBackTo, unread, namespace, mount } = found;
  const counted = (backups: RecoveredItems['older']): ItemsReport['older'] =>
    backups.map((each) => ({ backup: each.backup, count: each.names.length }));
  const items = found.unreadable
    .filter((item) => maySee(item.path))
    .map(({ kind, path: below, reason }): ReportedItem => {
      return {
        kind,
        path: namespace + mount + below,
        state: 'unreadable',
        written: false,
        details: [reason],
      };
    });
  return {
    path,
    backup,
    made,
    damaged,
    moved,
    rolledBackTo,
    unread,
    older: counted(found.older),
    recreated: counted(found.recreated),
    items,
  };
}

/** The report of a plan, after its writes if it has had any. */
export function reportOfPlan(
  { found, destination, plan, tuning, cautions, defects = [], maySee }: Planned,
  writes?: ItemWrites,
): ItemsReport {
  const { written = new Set<PlannedItem>(), isTuned = false } = writes ?? {};
  const { items: unreadable, ...ofSearch } = reportOfSearch(found, maySee);
  const items = plan
    .filter((item) => maySee(pathInMount(item)))
    .map((item) => ({
      kind: item.kind.noun[0],
      path: pathIn(destination, item),
      state: item.state,
      written: written.has(item),
      details: item.comparison?.details,
    }));
  return {
    ...ofSearch,
    written: written.size,
    left: plan.filter(({ willWrite }) => willWrite).length - written.size,
    ...(destination.to !== undefined && { to: destination.to }),
    ...(writes && reportUnchecked(writes)),
    engineAction: destination.action,
    ...reportTuning(tuning, isTuned),
    ...(cautions.length > 0 && { warnings: cautions.map(({ text }) => text) }),
    ...(defects.length > 0 && { defects: defects.map(({ text }) => text) }),
    limits: writes === undefined ? [] : limitsAfter(destination, writes),
    items: [...items, ...unreadable],
  };
}

function limitsAfter(destination: ItemDestination, { sent, written }: ItemWrites): string[] {
  const limits = [...sent].flatMap(([item, { state }]) =>
    written.has(item) ? (item.kind.limitsOf?.(item, { ...destination, state, isOnly: written.size === 1 }) ?? []) : [],
  );
  return [...new Set(limits.map(printableName))];
}

/** Why something is missing after the writes; undefined if all of this backup is back. */
export function failureAfter(planned: Planned, writes: ItemWrites): Failure | undefined {
  const { found, plan, maySee } = planned;
  return (
    failureOfWrites(
      found.path,
      plan.filter(({ willWrite }) => willWrite),
      writes,
      countItems,
    ) ??
    forbiddenItemsFailure(
      found,
      plan.filter(({ state }) => state === 'forbidden'),
      maySee,
    ) ??
    forbiddenTuningFailure(planned.tuning) ??
    takenFailure(planned) ??
    unreadableItemsFailure(found, maySee, planned.otherWays) ??
    defectFailure(found.path, planned.defects ?? [], planned.cures) ??
    (plan.some(({ willWrite }) => willWrite) ? undefined : nothingWritten(planned))
  );
}

/** Fails if the token may not recover some items. */
export function forbiddenItemsFailure(
  { path }: RecoveredItems,
  items: readonly Pick<PlannedItem, 'kind' | 'name' | 'lacks'>[],
  maySee: MaySee,
): Failure | undefined {
  if (items.length === 0) return undefined;
  const [capability, where] = items.find((item) => maySee(pathInMount(item)))?.lacks[0] ?? [];
  const needs = where === undefined ? '' : `It lacks ${capability} on ${printableName(where)}. `;
  return new Failure('server-forbidden', `${path}: ${countItems(items)} not recovered: your token is not permitted`, {
    hint: `${needs}Run the command again with a token that may read and write each of them.`,
  });
}

function takenFailure({ found, destination, plan, maySee, userNamespace, otherWays }: Planned): Failure | undefined {
  const taken = plan.filter(({ state }) => state === 'taken');
  const [first] = taken;
  if (first === undefined) return undefined;
  if (taken.every(({ comparison }) => comparison?.isBehind)) {
    const behind = nameItems(taken, ' not back, since OpenBao has only earlier versions', maySee).join('; ');
    return new Failure('object-exists', `${found.path}: ${behind}`, { hint: otherWays });
  }
  const asTyped = pathIn(destination, first).slice(userNamespace.length);
  const beside = first.kind.onlyWithMount === undefined ? `${asTyped}-recovered` : undefined;
  const how =
    beside === undefined
      ? 'To get all of the backup in a new engine, add --to=NEW-PATH/'
      : `To keep both, ${found.path.endsWith('/') ? 'recover it alone with' : 'add'} --to=${shellWord(beside)}`;
  const which = nameItems(taken, ' not back, since OpenBao has another of that name', maySee).join('; ');
  return new Failure('object-exists', `${found.path}: ${which}`, {
    hint: `It is never replaced, not even with --overwrite: what depends on it would be lost. ${how}`,
  });
}

/** Fails if the backup has items that cannot come back. */
export function unreadableItemsFailure(
  { path, unreadable }: RecoveredItems,
  maySee: MaySee,
  otherWays?: Words,
): Failure | undefined {
  if (unreadable.length === 0) return undefined;
  const paths = unreadable.map((item) => item.path);
  const shown = unreadable.find((item) => maySee(item.path));
  return new Failure(
    'server-failed',
    `${path}: not all is back: ${paths.length} cannot come back${leadingNames(paths, maySee)}`,
    {
      hint:
        shown &&
        joinWords([`${printableName(shown.path)}: ${printableName(shown.reason)}.`, otherWays ?? []].flat(), '\n'),
    },
  );
}

/**
 * The failure of a run that wrote nothing, if the user's item, or another backup, differs. Such a run must not pass for
 * a recovery.
 */
function nothingWritten({ found: { path, older, recreated }, plan }: Planned): Failure | undefined {
  if (!path.endsWith('/') && plan[0]?.state === 'changed') {
    return new Failure('object-exists', `${path}: nothing was written, since it has changed since the backup`, {
      hint: 'To replace it, add --overwrite. To keep both, add --to with another name.',
    });
  }
  if (!path.endsWith('/') && plan[0]?.comparison?.hasExpired === true) {
    return new Failure('object-missing', `${path}: nothing was written, since it has expired`, {
      hint: 'A server refuses it with that time of expiry. To get its text, add --file=NEW-FILE.',
    });
  }
  const [other] = [...older, ...recreated];
  if (other === undefined) return undefined;
  const what = older.length > 0 ? 'more' : 'an earlier one of the same name';
  return new Failure('object-missing', `${path}: nothing was written, and an older backup has ${what}`, {
    hint: `If you miss something, add --backup=${shellWord(other.backup)}`,
  });
}
