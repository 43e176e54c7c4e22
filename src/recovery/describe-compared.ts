import { MORE_PARTS, PARTS, type Compared } from '../api/difference.ts';

const NOT_COMPARED =
  'Not compared: users and roles of auth methods, identities, settings, and the data of engines other than KV.';
const OLDER_EXECUTOR =
  'The backup executor is older than this plugin. It misses changes of the policy default, mounts that were enabled again, ' +
  'and secrets with #, ? or % in their names.';

/** Formats the differences, one per line. */
export function describeCompared(compared: Compared): string {
  const { from, to, clusters, parts, moreParts, skipped, unreadable = [] } = compared;
  const lines = PARTS.flatMap((part) => section(part, parts[part]));
  const same = ['', 'No difference in namespaces, secrets engines, auth methods, policies or KV secrets.'];
  const gaps = skipped?.map(
    ({ namespace, reason }) => `Not compared: the namespace ${namespace}, which is ${reason}.`,
  ) ?? [OLDER_EXECUTOR];
  return [
    `from ${from}`,
    `to   ${to}`,
    ...(clusters === undefined
      ? []
      : ['', `These are backups of DIFFERENT clusters: ${clusters.from} and ${clusters.to}.`]),
    ...(lines.length === 0 ? same : lines),
    ...MORE_PARTS.flatMap((part) => section(part, moreParts?.[part])),
    '',
    NOT_COMPARED,
    ...gaps,
    ...unreadable.map((path) => `Not compared: ${path}, which OpenBao lists but does not return.`),
  ].join('\n');
}

function section(title: string, difference: Compared['parts']['secrets'] | undefined): string[] {
  const { added = [], removed = [], changed = [] } = difference ?? {};
  const found = [
    ...added.map((name) => `  + ${name}`),
    ...removed.map((name) => `  - ${name}`),
    ...changed.map((name) => `  ~ ${name}`),
  ];
  return found.length === 0 ? [] : ['', title, ...found];
}
