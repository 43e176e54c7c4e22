/** The audit devices in the configuration of a server. */
import { isRecord } from '../base/json.ts';
import { type AuditDevice, type AuditSettings, summarizeAuditDevice } from './audit-device.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The audit devices of a spec. */
export function auditDevicesOf({ configuration }: { readonly configuration?: Fields | undefined }): AuditDevice[] {
  return auditSettingsIn(configuration ?? {}).map(summarizeAuditDevice);
}

/** The stanzas `audit` of a configuration in its JSON form. What OpenBao could not read as one is left out. */
export function auditSettingsIn(configuration: Fields): AuditSettings[] {
  return objectsIn(configuration['audit'])
    .flatMap(devicesIn)
    .map(({ type, path, description = '', local, options }) => ({
      type: String(type),
      path: String(path),
      description: String(description),
      local: String(local) === 'true',
      options: Object.fromEntries(entriesIn(options).map(([name, value]) => [name, String(value)])),
    }));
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
