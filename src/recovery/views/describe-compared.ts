import { type Compared, MORE_PARTS, PARTS } from '../../api/difference.ts';
import type { Preview } from '../../api/preview.ts';
import { printableName } from '../common/names.ts';

const NOT_COMPARED =
  'Not compared: users and settings of auth methods, fields of identities, issued certificates, and other settings.';
const NOT_COMPARED_WITHOUT_LOSSES =
  'Not compared: users and settings of auth methods, identities, issued certificates, and other settings.';
const NOT_COMPARED_BY_OLDER =
  'Not compared: users and roles of auth methods, identities, settings, and the data of engines other than KV.';
const OLDER_EXECUTOR =
  'The backup executor is older than this plugin. ' +
  'It misses changes of the policy default, mounts that were enabled again, ' +
  'and secrets with #, ? or % in their names.';

/** Formats the differences, one per line. */
export function describeCompared(compared: Compared): string {
  const { from, to, clusters, parts, moreParts, items, engineIds = {} } = compared;
  const withId = (path: string): string => printableName(path) + describeIds(engineIds[path]);
  const lines = PARTS.flatMap((part) =>
    section(part, parts[part], part === 'secrets engines' ? withId : undefined),
  ).concat(Object.entries(items ?? {}).flatMap(([title, difference]) => section(printableName(title), difference)));
  // A report of lost data names its engine by the UUID alone, also if that engine is still there.
  const listed = new Set(Object.values(parts['secrets engines']).flat());
  const kept = Object.keys(engineIds).filter((path) => !listed.has(path));
  const same = ['', 'No difference in namespaces, secrets engines, auth methods, policies or KV secrets.'];
  return [
    `from ${from}`,
    `to   ${to}`,
    ...(clusters === undefined
      ? []
      : ['', `These are backups of DIFFERENT clusters: ${clusters.from} and ${clusters.to}.`]),
    ...(lines.length === 0 ? same : lines),
    ...MORE_PARTS.flatMap((part) => section(part, moreParts?.[part])),
    ...(kept.length === 0 ? [] : ['', 'secrets engines in both backups', ...kept.map((path) => `    ${withId(path)}`)]),
    '',
    ...describeGaps({ ...compared, comparesItems: items !== undefined }),
  ].join('\n');
}

/** What a comparison has left out, one per line. */
export function describeGaps({
  skipped,
  unreadable = [],
  comparesItems,
  losses,
}: Pick<Compared, 'skipped' | 'unreadable' | 'losses'> & Pick<Preview, 'comparesItems'>): string[] {
  const namespaces = skipped?.map(
    ({ namespace, reason }) => `Not compared: the namespace ${printableName(namespace)}, which is ${reason}.`,
  );
  const ofOlder = comparesItems === true ? NOT_COMPARED_WITHOUT_LOSSES : NOT_COMPARED_BY_OLDER;
  return [
    losses === undefined ? ofOlder : NOT_COMPARED,
    ...(namespaces ?? [OLDER_EXECUTOR]),
    ...unreadable.map((path) => `Not compared: ${printableName(path)}, which OpenBao lists but does not return.`),
  ];
}

/** The first part of each UUID, as reports of lost data have it. */
function describeIds({ from, to }: NonNullable<Compared['engineIds']>[string] = {}): string {
  const ids = [...new Set([from, to])].flatMap((id) => id?.split('-')[0] ?? []);
  return ids.length === 0 ? '' : ` (UUID ${ids.join(', now ')})`;
}

function section(title: string, difference: Compared['parts']['secrets'] | undefined, label = printableName): string[] {
  const { added = [], removed = [], changed = [] } = difference ?? {};
  const found = [
    ...added.map((name) => `  + ${label(name)}`),
    ...removed.map((name) => `  - ${label(name)}`),
    ...changed.map((name) => `  ~ ${label(name)}`),
  ];
  return found.length === 0 ? [] : ['', title, ...found];
}
