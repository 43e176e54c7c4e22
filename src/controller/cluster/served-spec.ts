/**
 * `status.served`: what the spec was when a leader that ran it last served a request. Later changes are held against
 * it.
 */
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { ServedSpec } from '../../api/cluster/status.ts';
import { digestOf } from '../../base/digest.ts';
import { firstNames } from '../../base/first-names.ts';
import { servedAuditDevices } from '../../model/audit-fit.ts';
import type { ReadContext } from '../model/context.ts';

/** Fields that do not change how a member runs. */
const UNRELATED: ReadonlySet<string> = new Set<keyof ClusterSpec>([
  'backup',
  'deletionPolicy',
  'emergencyLogin',
  'initFrom',
  'paused',
  'profile',
  'replicas',
  'selfInit',
  'storage',
  'upgrade',
]);

/** What is stored of a spec. Values may be secret, so it has only their digests. */
export function servedSpecOf(spec: ClusterSpec): ServedSpec {
  return { fields: digestsOf(spec), auditDevices: servedAuditDevices(spec) };
}

function digestsOf({ configuration = {}, ...spec }: ClusterSpec): Record<string, string> {
  const fields: [string, unknown][] = [
    ...Object.entries(spec).filter(([field]) => !UNRELATED.has(field)),
    ...Object.entries(configuration).map(([name, value]): [string, unknown] => [`configuration.${name}`, value]),
  ];
  return Object.fromEntries(
    fields.filter(([, value]) => value !== undefined).map(([field, value]) => [field, digestOf(JSON.stringify(value))]),
  );
}

/** A sentence that names the fields which have changed since a leader last served; undefined if none has. */
export function undoAdvice({ cluster, spec }: ReadContext): string | undefined {
  const before = cluster.status?.served?.fields;
  if (before === undefined) return undefined;
  const now = digestsOf(spec);
  const changed = Object.keys({ ...before, ...now }).filter((field) => before[field] !== now[field]);
  if (changed.length === 0) return undefined;
  const fields = firstNames(
    changed.toSorted().map((field) => `spec.${field}`),
    5,
  );
  return `Undo the last change of ${fields}: no leader has served with it`;
}
