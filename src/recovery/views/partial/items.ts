/** What a partial restore brings back, and what works again with it. */
import type { PartialItem, PartialPlan } from '../../../api/partial-restore.ts';
import { byKey } from '../../../base/paths.ts';
import { countWithNoun } from '../../common/names.ts';
import { itemsByKind, itemsOfKinds, listPaths, type PartialItems } from './summary.ts';

/**
 * One line for each item that is gone, with its path as `--except` takes it. The aliases of a lost entity or group
 * stand in its line.
 * @param namespace the user's, to which `--except` is relative
 */
export function describeReturning({ items }: PartialPlan, namespace: string): string[] {
  const lost = items.filter(({ putBack }) => putBack === undefined);
  const paths = new Set(lost.map(({ path }) => path));
  const aliases = Map.groupBy(itemsOfKinds(lost, 'alias'), ({ owner = '' }) => owner);
  const lines = itemsByKind(lost.filter(({ owner = '' }) => !paths.has(owner)))
    .flatMap(([, found]) => found.map((item) => ({ key: item.path, item })).sort(byKey))
    .map(({ item }) => {
      const details = detailsOf(item, aliases.get(item.path) ?? []).join('; ');
      const path = item.path.startsWith(namespace) ? item.path.slice(namespace.length) : item.path;
      return details === '' ? path : `${path} (${details})`;
    });
  return lines.length > 1 ? [...lines, 'To leave one out, add --except with its path.'] : lines;
}

function detailsOf(item: PartialItem, aliases: PartialItems): string[] {
  const { kind, type = '', entries = 0, owner, isDisabled, policies = [], groups = [] } = item;
  if (kind === 'namespace') return ['namespace'];
  if (kind === 'engine' || kind === 'auth') return [`${type}, ${countWithNoun(entries, ['entry', 'entries'])}`];
  const listed = (label: string, names: readonly string[]): string[] =>
    names.length === 0 ? [] : [`${label} ${names.join(', ')}`];
  return [
    ...(isDisabled === true ? ['stays disabled'] : []),
    ...listed(
      'for',
      [item, ...aliases].flatMap(({ login }) => login ?? []),
    ),
    ...listed('to', owner === undefined ? [] : [owner]),
    ...listed('policies:', policies),
    ...listed('in groups:', groups),
  ];
}

/** The mounts that lose their changes. */
export function describeResets({ items }: PartialPlan): string[] {
  return items.flatMap(describePutBack);
}

function describePutBack({ path, putBack }: PartialItem): string[] {
  if (putBack === undefined) return [];
  const { disappearing, changed, returning, hasOtherTuning } = putBack;
  return [
    `${path} still exists, and LOSES all changes since the backup${hasOtherTuning ? ', also of its tuning' : ''}. ` +
      `Stored entries that disappear: ${disappearing}, that change back: ${changed}, that return: ${returning}.`,
  ];
}

/** The entities that give way to those of the backup. */
export function describeReplaced({ items }: PartialPlan): string[] {
  const lines = items.flatMap(({ replaces, login = '', owner = '' }) =>
    replaces === undefined ? [] : `${replaces.path}, which a login of ${login} has made in place of ${owner}`,
  );
  return lines.length === 0 ? [] : [...lines.sort(), 'Their tokens stop working, so those clients log in again.'];
}

/** What works again, although somebody may have ended it on purpose after the backup. */
export function describeRevived({ items }: PartialPlan): string[] {
  const ifAny = (kinds: readonly PartialItem['kind'][], text: string): string[] =>
    itemsOfKinds(items, ...kinds).length > 0 ? [text] : [];
  return [
    ...items.flatMap(revivedIn).sort(),
    ...ifAny(
      ['policy', 'entity', 'group', 'alias'],
      'These policies and identities give their rights again, also to live tokens that name them.',
    ),
    ...ifAny(['oidc'], 'The client secrets and signing keys of these OIDC settings work again.'),
    ...ifAny(['namespace'], 'The batch tokens of these namespaces work again, until they expire.'),
  ];
}

function revivedIn({ kind, path, type, putBack, secretIds = 0, users = 0, certificates = 0 }: PartialItem): string[] {
  const said = (what: string, ended: string): string[] => [
    `${path}: ${what} again, even if ${ended} after the backup.`,
  ];
  if (secretIds > 0)
    return said(countWithNoun(secretIds, ['secret ID works', 'secret IDs work']), 'used up or destroyed');
  if (users > 0) return said(countWithNoun(users, ['password works', 'passwords work']), 'changed or removed');
  if (kind === 'auth') return said('its logins work', 'removed');
  if (type !== 'pki' || putBack !== undefined) return [];
  return said(`its certificates (${certificates} stored) are valid`, 'revoked');
}

/** What a sandbox has shown, and what it cannot show. */
export function describeSandboxTrial({ items }: PartialPlan): string[] {
  const untried = items.filter((item) => item.untried !== undefined);
  return [
    'A sandbox without a network has loaded the merged data. No login, database or other system was tried.',
    ...(untried.length === 0 ? [] : [`It cannot load external plugins and locked namespaces: ${listPaths(untried)}.`]),
  ];
}
