/** What is not as in the backup after a partial restore. */
import type { PartialItem, PartialPlan } from '../../../api/partial-restore.ts';
import { printable } from '../../../base/layout.ts';
import { formatTime } from '../../../base/units.ts';
import { itemsOfKinds, listPaths, summarizePartial } from './summary.ts';

/** The restrictions of the backup that do not hold after a restore, in sentences. */
export function describeWeakened(plan: PartialPlan): string[] {
  return describeReferences(plan, { restricts: true }).map(printable);
}

/** All other warnings of a plan, in sentences. */
export function describePartialWarnings(plan: PartialPlan): string[] {
  return [
    ...describeReferences(plan, { restricts: false }),
    ...(plan.sideEffects ?? []),
    ...laterStates(plan),
    ...missingRestrictions(plan),
    ...plan.items.flatMap(lostPasswords),
  ];
}

/** What the backup has besides the items of a plan, in sentences. */
export function leftOutOf({ stillMissing, skipped, backAlready = [] }: PartialPlan): string[] {
  const missing = `The cluster also lacks ${summarizePartial(stillMissing)} of the backup: ${listPaths(stillMissing)}.`;
  const back = backAlready.map(
    ({ path, time }) =>
      `${printable(path)} is back already: this backup was restored into it at ${formatTime(new Date(time))}. ` +
      'It keeps its changes since, unless you name it with --reset.',
  );
  return [...back, ...(stillMissing.length > 0 ? [missing] : []), ...skipped];
}

/** The objects that no longer apply to what comes back, either those that restrict access or the others. */
function describeReferences(
  { lostReferences = [] }: PartialPlan,
  { restricts }: { readonly restricts: boolean },
): string[] {
  const found = lostReferences.filter((each) => each.restricts === restricts);
  return [...Map.groupBy(found, ({ path }) => path)].map(([path, all]) => {
    const to = listPaths(all.map((each) => each.to));
    const state = all.some(({ isGone }) => isGone) ? 'is gone' : 'has changed';
    return `${path} ${state}, and no longer ${restricts ? 'restricts' : 'applies to'} ${to}.`;
  });
}

/** Warns that a newer backup has what comes back. The older state may lack a key's version, or a changed password. */
function laterStates({ items, newer = [] }: PartialPlan): string[] {
  return newer.map(
    ({ backup, paths }) =>
      `The newer backup ${backup} has ${listPaths(paths)} too, with any later changes. ` +
      'Restore that from it, unless you want the older data: this restore ends no alarm that names it.' +
      (items.length > paths.length ? ' It may lack the rest of this plan, so compare the two plans.' : ''),
  );
}

function lostPasswords({ path, putBack, untried }: PartialItem): string[] {
  if (putBack?.passwords)
    return [`${path} LOSES the current passwords of ${listPaths(putBack.passwords)}. They may be the only ones.`];
  return putBack && untried === 'ExternalPlugin'
    ? [`${path}: of a plugin, only private keys in PEM are recognized.`]
    : [];
}

/** Warns of logins without their entities, groups or MFA: they can do more than they could before. */
function missingRestrictions({ items, stillMissing }: PartialPlan): string[] {
  const missing = itemsOfKinds(stillMissing, 'policy', 'entity', 'group', 'alias', 'mfa');
  const disabled = missing.filter(({ isDisabled }) => isDisabled);
  const without =
    `Logins come back without ${summarizePartial(missing)}, so what those deny or demand does not hold. ` +
    'Name them too, or take --only-missing without --except.';
  return [
    ...(missing.length > 0 && itemsOfKinds(items, 'auth', 'entity', 'alias').length > 0 ? [without] : []),
    ...(disabled.length > 0
      ? [`These disabled entities stay lost, so their clients can log in: ${listPaths(disabled)}.`]
      : []),
  ];
}
