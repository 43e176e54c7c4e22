import { PARTS, type Compared } from '../api/difference.ts';

const NOT_COMPARED =
  'Not compared: users and roles of auth methods, identities, settings, and the data of engines other than KV.';
const OLDER_EXECUTOR =
  'The backup executor is older than this plugin. It misses changes of the policy default, mounts that were enabled again, ' +
  'and secrets with #, ? or % in their names.';

/** Formats the differences, one per line. */
export function describeCompared({ from, to, clusters, parts, skipped, unreadable = [] }: Compared): string {
  const lines = PARTS.flatMap((part) => {
    const { added, removed, changed } = parts[part];
    const found = [
      ...added.map((name) => `  + ${name}`),
      ...removed.map((name) => `  - ${name}`),
      ...changed.map((name) => `  ~ ${name}`),
    ];
    return found.length === 0 ? [] : ['', part, ...found];
  });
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
    '',
    NOT_COMPARED,
    ...gaps,
    ...unreadable.map((path) => `Not compared: ${path}, which OpenBao lists but does not return.`),
  ].join('\n');
}
