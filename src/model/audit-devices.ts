/** The audit devices in the configuration of a cluster. */
import { type AuditDevice, summarizeAuditDevice } from '../api/audit-device.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { isRecord } from '../base/json.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The audit devices of a spec. What OpenBao could not read as one is left out. */
export function auditDevicesOf(spec: ClusterSpec): AuditDevice[] {
  const blocks = objectsIn(spec.configuration?.['audit']);
  return blocks.flatMap(devicesIn).map(({ type, path, description = '', local, options }) =>
    summarizeAuditDevice({
      type: String(type),
      path: String(path),
      description: String(description),
      local: String(local) === 'true',
      options: Object.fromEntries(entriesIn(options).map(([name, value]) => [name, String(value)])),
    }),
  );
}

/** The devices in a block, which has either the fields `type` and `path`, or devices below their type and path. */
function devicesIn(block: Fields): Fields[] {
  if (typeof block['type'] === 'string') return [block];
  return entriesIn(block).flatMap(([type, devices]) =>
    entriesIn(devices).flatMap(([path, device]) => objectsIn(device).map((fields) => ({ type, path, ...fields }))),
  );
}

/** The objects in a value. In OpenBao's JSON configuration, a list of objects may stand for an object. */
function objectsIn(value: unknown): Fields[] {
  return [value].flat().filter(isRecord);
}

function entriesIn(value: unknown): [string, unknown][] {
  return objectsIn(value).flatMap((object) => Object.entries(object));
}
