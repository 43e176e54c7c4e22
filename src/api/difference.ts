import * as z from 'zod';

/** What backups are compared by. */
export const PARTS = ['namespaces', 'secrets engines', 'auth methods', 'policies', 'secrets'] as const;
/** One of {@link PARTS}. */
export type Part = (typeof PARTS)[number];

const names = z.array(z.string());
const comparedSchema = z.object({
  /** Key of the older backup. */
  from: z.string(),
  /** Key of the newer backup. */
  to: z.string(),
  parts: z.record(z.enum(PARTS), z.object({ added: names, removed: names, changed: names })),
  /** Namespaces that are `sealed` or `locked` in either backup. Absent from reports of older executors. */
  skipped: z.array(z.object({ namespace: z.string(), reason: z.string() })).optional(),
  /** Secrets and folders that OpenBao lists but does not return. Absent from reports of older executors. */
  unreadable: names.optional(),
});

/** How a backup differs from an older one, in names. */
export type Compared = z.output<typeof comparedSchema>;

/** What a report of `compare` has found; undefined for any other. */
export function readCompared(value: unknown): Compared | undefined {
  return comparedSchema.safeParse(value).data;
}

const NOT_COMPARED =
  'Not compared: users and roles of auth methods, identities, settings, and the data of engines other than KV.';
const OLDER_EXECUTOR =
  'The backup executor is older than this plugin. It misses changes of the policy default, mounts that were enabled again, ' +
  'and secrets with #, ? or % in their names.';

/** The differences for people, one on each line. */
export function describeCompared({ from, to, parts, skipped, unreadable = [] }: Compared): string {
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
    ...(lines.length === 0 ? same : lines),
    '',
    NOT_COMPARED,
    ...gaps,
    ...unreadable.map((path) => `Not compared: ${path}, which OpenBao lists but does not return.`),
  ].join('\n');
}
