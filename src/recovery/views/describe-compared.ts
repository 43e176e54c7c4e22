import { type Compared, PARTS } from '../../api/difference.ts';
import { printableName } from '../common/names.ts';

const NOT_COMPARED =
  'Not compared: users and settings of auth methods, fields of identities, issued certificates, and other settings.';

/** Formats the differences, one per line. */
export function describeCompared(compared: Compared): string {
  const { from, to, clusters, parts, items, engineIds } = compared;
  const withId = (path: string): string => printableName(path) + describeIds(engineIds[path]);
  const lines = PARTS.flatMap((part) =>
    section(part, parts[part], part === 'secrets engines' ? withId : undefined),
  ).concat(Object.entries(items).flatMap(([title, difference]) => section(printableName(title), difference)));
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
    ...(kept.length === 0 ? [] : ['', 'secrets engines in both backups', ...kept.map((path) => `    ${withId(path)}`)]),
    '',
    ...describeGaps(compared),
  ].join('\n');
}

/** What a comparison has left out, one per line. */
export function describeGaps({ skipped, unreadable }: Pick<Compared, 'skipped' | 'unreadable'>): string[] {
  return [
    NOT_COMPARED,
    ...skipped.map(
      ({ namespace, reason }) =>
        `Not compared: the namespace ${printableName(namespace)}, which is ${reason}.` +
        (reason === 'sealed' ? ' Only a whole restore brings back what it has lost.' : ''),
    ),
    ...unreadable.map((path) => `Not compared: ${printableName(path)}, which OpenBao lists but does not return.`),
  ];
}

/** The first part of each UUID, as reports of lost data have it. */
function describeIds({ from, to }: Compared['engineIds'][string] = {}): string {
  const ids = [...new Set([from, to])].flatMap((id) => id?.split('-')[0] ?? []);
  return ids.length === 0 ? '' : ` (UUID ${ids.join(', now ')})`;
}

function section(title: string, difference: Compared['parts']['secrets'], label = printableName): string[] {
  const { added, removed, changed } = difference;
  const found = [
    ...added.map((name) => `  + ${label(name)}`),
    ...removed.map((name) => `  - ${label(name)}`),
    ...changed.map((name) => `  ~ ${label(name)}`),
  ];
  return found.length === 0 ? [] : ['', title, ...found];
}
