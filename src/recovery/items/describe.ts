/** The text of a recovery of items. It has no content but the `details` of a comparison. */
import type { RecoveredItems } from '../../api/recovered-items.ts';
import { shellWord } from '../../base/shell.ts';
import { countWithNoun, leadingNames, type MaySee, printableName } from '../common/names.ts';
import { describeUnread, warningsAboutBackup } from '../common/other-backups.ts';
import type { ItemDestination } from './destination.ts';
import { itemKindOf } from './kind-of.ts';
import type { KnownItem, PlannedItem } from './plan.ts';

type Named = Pick<PlannedItem, 'kind' | 'name' | 'willWrite'>;

const STATES: Readonly<Record<PlannedItem['state'] | 'expired', string>> = {
  missing: 'missing',
  incomplete: 'partly there',
  changed: 'changed since the backup',
  taken: 'not back, since OpenBao has another of that name',
  kept: 'left as OpenBao has it',
  expired: 'expired, and not written',
  forbidden: 'not permitted for your token',
  same: 'the same',
};

/** The most items whose details the plan shows, besides those whose write grants access. */
const SHOWN_DETAILS = 20;

/** The numbers of items by kind, such as `1 issuer, 2 revocations`. */
export function countItems(items: readonly Pick<KnownItem, 'kind'>[]): string {
  return Array.from(
    Map.groupBy(items, ({ kind }) => kind),
    ([{ noun }, group]) => countWithNoun(group.length, noun),
  ).join(', ');
}

/**
 * One phrase for each kind, with the first names that may be shown; with all of them for a write that grants access.
 * @param maySee gets a path in the mount
 */
export function nameItems(items: readonly Named[], label: string, maySee: MaySee): string[] {
  return Array.from(
    Map.groupBy(items, ({ kind }) => kind),
    ([{ noun, folder }, group]) => {
      const names = group.map(({ name }) => name);
      const shown = leadingNames(
        names,
        (name) => maySee(folder + name),
        group.some(opensAccess) ? Infinity : undefined,
      );
      return `${countWithNoun(names.length, noun)}${label}${shown}`;
    },
  );
}

function opensAccess({ kind, willWrite }: Named): boolean {
  return willWrite && kind.grantsAccess === true;
}

/** What a backup has at the path. */
export function describeFound(
  found: RecoveredItems,
  { items, unreadable }: { readonly items: readonly KnownItem[] } & Pick<RecoveredItems, 'unreadable'>,
  maySee: MaySee,
): string {
  const groups = Map.groupBy(unreadable, ({ kind, reason }) => `${kind}\n${reason}`).values();
  const lost = Array.from(groups).flatMap(([first, ...others]) => {
    if (first === undefined) return [];
    const noun = itemKindOf(found, first)?.noun ?? [first.kind, `${first.kind}s`];
    const paths = [first, ...others].map(({ path }) => path);
    const reason = paths.some(maySee) ? ` (${printableName(first.reason)})` : '';
    return `  ${countWithNoun(paths.length, noun)} that cannot come back${reason}${leadingNames(paths, maySee)}`;
  });
  const has = items.length === 0 ? [] : [`  ${countItems(items)}`];
  return [`${found.path} in ${found.backup}, made ${found.made}`, ...has, ...lost].join('\n');
}

/** The lines of a plan: what the live server has, and what would be written. */
export function describeItemPlan(plan: readonly PlannedItem[], destination: ItemDestination, maySee: MaySee): string[] {
  const { namespace, mount, action, type, to } = destination;
  const isEnabled = action === 'enable' && plan.some(({ willWrite }) => willWrite);
  const rows = Object.entries(STATES).flatMap(([state, label]) => {
    const items = plan.filter((item) => (item.comparison?.hasExpired === true ? 'expired' : item.state) === state);
    const effect = items[0]?.willWrite === true ? `, to be ${state === 'changed' ? 'overwritten' : 'written'}` : '';
    return nameItems(items, ` ${label}${effect}`, maySee).map((row) => `  ${row}`);
  });
  return [
    ...(to === undefined ? [] : [`Destination: ${to}`]),
    ...(isEnabled ? [`  the secrets engine ${namespace}${mount} is missing, to be enabled as ${type}`] : []),
    ...rows,
    ...describeDetails(plan),
  ];
}

function describeDetails(plan: readonly PlannedItem[]): string[] {
  const detailed = plan.filter(({ comparison }) => (comparison?.details?.length ?? 0) > 0);
  const left = new Set(detailed.filter((item) => !opensAccess(item)).slice(SHOWN_DETAILS));
  const more = left.size;
  return [
    ...detailed
      .filter((item) => !left.has(item))
      .flatMap(({ kind, name, comparison }) => [
        '',
        `  ${kind.noun[0]} ${printableName(name)}:`,
        // A tab is ordinary in a policy.
        ...(comparison?.details ?? []).map((line) => `    ${line.split('\t').map(printableName).join('\t')}`),
      ]),
    ...(more > 0 ? ['', `  Add --output=json for the details of ${more} more.`] : []),
  ];
}

/** What other backups may have. */
export function warningsAboutItems(found: RecoveredItems, maySee: MaySee): string[] {
  const older = found.older.map(({ backup, names, rolledBackTo }) => {
    const which = rolledBackTo === undefined ? 'an older backup' : 'a backup that a restore has discarded';
    return (
      `${which} has ${names.length} more${leadingNames(names, maySee)}. ` +
      `To recover from it, use --backup=${shellWord(backup)}`
    );
  });
  const recreated = found.recreated.map(
    ({ backup, names }) =>
      `${names.length} made again since an older backup${leadingNames(names, maySee)}. ` +
      `For what had that name before, use --backup=${shellWord(backup)} and --to`,
  );
  const unread = found.unread.length === 0 ? [] : [describeUnread(found.unread)];
  return [...warningsAboutBackup(found), ...older, ...recreated, ...unread];
}
