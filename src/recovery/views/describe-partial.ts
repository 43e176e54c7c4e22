/** The plan of a partial restore, as the executor and the plugin show it. */
import { PARTIAL_KINDS, type PartialItem, type PartialKind, type PartialPlan } from '../../api/partial-restore.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { firstNames } from '../../base/first-names.ts';
import { printable, section } from '../../base/layout.ts';
import { formatTime } from '../../base/units.ts';
import { joinWords, note, toned, type Words, words } from '../../base/words.ts';
import { IN_FLIGHT_PATH } from '../../openbao/running-requests.ts';
import { countWithNoun } from '../common/names.ts';

type Items = readonly PartialItem[];

const HEADING = 'This restores only what is listed. All other data stays as it is.';

/** Names that are shown of one kind. A report has all, and every mount and namespace has a line of its own. */
const MAX_NAMES = 30;
/** Mounts that a result names. It has to fit into a termination message. */
const MAX_SUMMARIZED = 5;
const ENTRIES = ['entry', 'entries'] as const;
/** The built-in types of mounts that keep passwords of other systems, and may have changed them. */
const ROTATING: ReadonlySet<string | undefined> = new Set(['database', 'ldap', 'openldap', 'aws', 'azure', 'gcp']);

const ofKinds = (items: Items, ...kinds: readonly PartialKind[]): Items =>
  items.filter(({ kind }) => kinds.includes(kind));
const byKind = (items: Items): (readonly [PartialKind, Items])[] =>
  (Object.keys(PARTIAL_KINDS) as PartialKind[])
    .map((kind) => [kind, ofKinds(items, kind)] as const)
    .filter(([, found]) => found.length > 0);
const namesOf = (items: Items): string =>
  firstNames(
    items.map(({ path }) => path.replace(/^(?:sys\/policies\/\w+|identity\/\w+\/name)\//, '')).sort(),
    MAX_NAMES,
  );

/** Such as `2 secrets engines, 1 policy`. */
export function summarizePartial(items: Items): string {
  return byKind(items)
    .map(([kind, { length }]) => countWithNoun(length, PARTIAL_KINDS[kind]))
    .join(', ');
}

/** A plan, to read before agreeing. @param sides the lines that name the cluster and the backup */
export function describePartialPlan(plan: PartialPlan, sides: readonly string[]): Words {
  const { items } = plan;
  const weakened = describeWeakened(plan);
  const sections = {
    Back: byKind(items.filter(({ putBack }) => putBack === undefined)).flatMap(describeKind),
    Reset: [...items.flatMap(describePutBack), ...repeatUnknown(plan)],
    Valid: [...items.flatMap(validAgainIn).sort(), ...validAgain(items), revocationsOf(plan)],
    Weaker: weakened.length > 0 ? [...weakened, 'This restore needs --allow-lost-restrictions.'] : [],
    Warning: [
      ...describeReferences(plan, { restricts: false }),
      ...(plan.sideEffects ?? []),
      ...laterStates(plan),
      ...missingRestrictions(plan),
      ...items.flatMap(outsideOf),
    ],
    Left: leftOutOf(plan),
    Tried: describeTrial(items),
    Writes: describeWrites(plan),
    Undo: ['the current data is backed up first'],
  };
  const body = Object.entries(sections).flatMap(([label, lines]) => section(label, lines.map(printable)));
  return joinWords([HEADING, '', ...sides, ...body], '\n');
}

/** The result for a plan without items. */
export function describeNothingToRestore(plan: PartialPlan, key: string): Words {
  const has = `the cluster has all that you asked for from ${nameOf(key)}`;
  const inside = 'Mounts that exist are not compared. --reset puts a whole one back, and recover a part of one.';
  const notes = [...leftOutOf(plan), inside].map((each) => note(each, '  '));
  return joinWords([words`${toned('good', 'Nothing to restore:')} ${has}`, ...notes], '\n');
}

function revocationsOf({ allowsLostWrites }: PartialPlan): string {
  return allowsLostWrites
    ? 'Tokens and leases that are revoked during this restore: see Writes. Earlier revocations hold.'
    : 'Revoked tokens and leases stay revoked.';
}

/** What happens to the requests that come during the restore. */
function describeWrites({ allowsLostWrites, seesRequests, hasAuditDevice }: PartialPlan): string[] {
  const pause = 'Requests wait for some seconds.';
  if (allowsLostWrites)
    return [
      `All writes between the last snapshot and the restore are LOST. ${pause}`,
      'Revocations of that time are UNDONE: those tokens work again.',
      'Credentials that are issued in that time lose their leases, so nothing will revoke them.',
      ...(hasAuditDevice === false
        ? ['The cluster has NO audit device, so nothing will show which requests those were.']
        : [`The result has the times${hasAuditDevice ? ', and the audit log has the requests' : ''}.`]),
    ];
  const kept = 'Nothing is applied if a client writes meanwhile';
  if (seesRequests === true)
    return [
      `${kept}, or while a request runs. ${pause}`,
      'Only a request that begins in the milliseconds after the last check can lose its write.',
    ];
  return [
    `${kept}. ${pause}`,
    'Requests that still run are NOT checked, so a slow one can be acknowledged and lose its write. ' +
      `To wait for them, the token needs read on ${IN_FLIGHT_PATH}.`,
  ];
}

/** What the backup has besides the items of a plan, in sentences. */
export function leftOutOf({ stillMissing, skipped, backAlready = [] }: PartialPlan): string[] {
  const missing = `The cluster also lacks ${summarizePartial(stillMissing)} of the backup: ${namesOf(stillMissing)}.`;
  const back = backAlready.map(
    ({ path, time }) =>
      `${printable(path)} is back already: this backup was restored into it at ${formatTime(new Date(time))}. ` +
      'It keeps its changes since, unless you name it with --reset.',
  );
  return [...back, ...(stillMissing.length > 0 ? [missing] : []), ...skipped];
}

/** The mounts that a plan resets, each with what it loses; undefined if there is none. */
export function summarizeDiscarded(items: Items): string | undefined {
  const resets = items.flatMap(({ path, putBack }) => {
    if (putBack === undefined) return [];
    const { disappearing, changed, returning, hasOtherTuning } = putBack;
    const counts = `stored entries: ${disappearing} added, ${changed} changed, ${returning} deleted`;
    return `${printable(path)} (${counts}${hasOtherTuning ? '; its tuning' : ''})`;
  });
  return resets.length === 0 ? undefined : firstNames(resets, MAX_SUMMARIZED);
}

/** The paths of the mounts that a plan leaves alone because they are back already; undefined if there is none. */
export function summarizeBackAlready({ backAlready = [] }: PartialPlan): string | undefined {
  const paths = backAlready.map(({ path }) => printable(path));
  return paths.length === 0 ? undefined : firstNames(paths, MAX_SUMMARIZED);
}

function repeatUnknown({ whyRepeatUnknown: why }: PartialPlan): string[] {
  return why === undefined ? [] : [`NOT checked whether an earlier run has restored this backup already: ${why}.`];
}

function describeKind([kind, items]: readonly [PartialKind, Items]): string[] {
  const nouns = PARTIAL_KINDS[kind];
  if (kind === 'alias') return [countWithNoun(items.length, nouns)];
  if (kind === 'namespace')
    return items.map(({ path }) => `${path} (namespace, with its policies and identities)`).sort();
  if (kind !== 'engine' && kind !== 'auth') return [`${countWithNoun(items.length, nouns)}: ${namesOf(items)}`];
  return items
    .map(({ path, type = '', entries = 0 }) => `${path} (${type}, ${countWithNoun(entries, ENTRIES)})`)
    .sort();
}

function describePutBack({ path, putBack }: PartialItem): string[] {
  if (putBack === undefined) return [];
  const { disappearing, changed, returning, hasOtherTuning } = putBack;
  return [
    `${path} still exists, and LOSES all changes since the backup${hasOtherTuning ? ', also of its tuning' : ''}. ` +
      `Stored entries that disappear: ${disappearing}, that change back: ${changed}, that return: ${returning}.`,
  ];
}

function validAgainIn({
  kind,
  path,
  type,
  putBack,
  secretIds = 0,
  users = 0,
  certificates = 0,
}: PartialItem): string[] {
  const said = (text: string): string[] => [`${path}: ${text} after the backup.`];
  if (secretIds > 0)
    return said(`${countWithNoun(secretIds, ['secret ID', 'secret IDs'])}, even if used up or destroyed`);
  if (users > 0) return said(`${countWithNoun(users, ['password', 'passwords'])}, even if changed or removed`);
  if (kind === 'auth') return said('its logins, even if removed');
  if (type !== 'pki' || putBack !== undefined) return [];
  return said(`its certificates (${certificates} stored), even if revoked`);
}

function validAgain(items: Items): string[] {
  const ifAny = (found: Items, text: string): string[] => (found.length > 0 ? [text] : []);
  const disabled = items.filter(({ isDisabled }) => isDisabled);
  return [
    ...ifAny(
      ofKinds(items, 'policy', 'entity', 'group', 'alias'),
      'The rights of these policies and identities, also for live tokens that name them.',
    ),
    ...ifAny(disabled, `Not those of entities that the backup has as disabled: ${namesOf(disabled)}.`),
    ...ifAny(ofKinds(items, 'oidc'), 'The client secrets and signing keys of these OIDC settings.'),
    ...ifAny(ofKinds(items, 'namespace'), 'Batch tokens of these namespaces, until they expire.'),
  ];
}

/** The restrictions of the backup that do not hold after a restore, in sentences. */
export function describeWeakened(plan: PartialPlan): string[] {
  return describeReferences(plan, { restricts: true }).map(printable);
}

/** The objects that no longer apply to what comes back, either those that restrict access or the others. */
function describeReferences(
  { lostReferences = [] }: PartialPlan,
  { restricts }: { readonly restricts: boolean },
): string[] {
  const found = lostReferences.filter((each) => each.restricts === restricts);
  return [...Map.groupBy(found, ({ path }) => path)].map(([path, all]) => {
    const to = firstNames([...new Set(all.map((each) => each.to))], MAX_SUMMARIZED);
    const state = all.some(({ isGone }) => isGone) ? 'is gone' : 'has changed';
    return `${path} ${state}, and no longer ${restricts ? 'restricts' : 'applies to'} ${to}.`;
  });
}

/** Warns that a newer backup has what comes back. The older state may lack a key's version, or a changed password. */
function laterStates({ newer = [] }: PartialPlan): string[] {
  return newer.map(
    ({ backup, paths }) =>
      `The newer backup ${backup} has ${firstNames(paths, MAX_NAMES)} too, with any later changes. ` +
      'Restore that one, unless you want the older data: this restore ends no alarm that names it.',
  );
}

/** Warns of logins that come back without their entities, groups or MFA: they can do more than they could before. */
function missingRestrictions({ items, stillMissing }: PartialPlan): string[] {
  const missing = ofKinds(stillMissing, 'policy', 'entity', 'group', 'alias', 'mfa');
  if (missing.length === 0 || ofKinds(items, 'auth', 'entity', 'alias').length === 0) return [];
  const disabled = missing.filter(({ isDisabled }) => isDisabled);
  return [
    `Logins come back without ${summarizePartial(missing)}, so what those deny or demand does not hold. ` +
      (disabled.length > 0 ? `The clients of these disabled entities can log in: ${namesOf(disabled)}. ` : '') +
      'Name them too, or take --only-missing without --except.',
  ];
}

function outsideOf({ kind, path, type, staticRoles = 0, putBack, untried }: PartialItem): string[] {
  if (putBack?.passwords)
    return [
      `${path} LOSES the current passwords of ${firstNames(putBack.passwords, MAX_NAMES)}. They may be the only ones.`,
    ];
  if (putBack && untried === 'ExternalPlugin')
    return [`${path}: of a plugin, only private keys in PEM are recognized.`];
  if (kind !== 'engine' || !ROTATING.has(type)) return [];
  const resumes = `, and resumes the rotation of ${countWithNoun(staticRoles, ['static role', 'static roles'])}`;
  return [`${path} has the passwords of the backup, even if it has rotated them since${staticRoles ? resumes : ''}.`];
}

function describeTrial(items: Items): string[] {
  const untried = items.filter((item) => item.untried !== undefined);
  if (untried.length === 0) return ['A sandbox has started on the merged data, and all of this has responded there.'];
  return [
    'A sandbox has started on the merged data. ' +
      `It cannot try external plugins and locked namespaces: ${namesOf(untried)}.`,
  ];
}
