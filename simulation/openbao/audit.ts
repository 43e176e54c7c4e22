import { isDeepStrictEqual } from 'node:util';
import type { Fields } from './messages.ts';
import type { Entries } from './storage.ts';

/** The audit devices by their paths, with their types and settings. */
export type AuditTable = Readonly<Record<string, Fields>>;

/** What a server knows about audit devices when it starts. */
export interface AuditSettings {
  readonly devices: AuditTable;
  /** The folders in which it can write files. */
  readonly writable: readonly string[];
}

/** The key of the {@link AuditTable}. */
export const AUDIT = 'core/audit';

/** The table that data has. */
export function auditTableIn(entries: Entries): AuditTable {
  const { entries: rows = [] } = (entries.get(AUDIT) ?? {}) as { entries?: { path: string; device: Fields }[] };
  return Object.fromEntries(rows.map(({ path, device }) => [path.slice(0, -1), device]));
}

/** A table as it is stored: a list with the fields that every mount has. */
export function storedAuditTable(table: AuditTable): Fields {
  return {
    entries: Object.entries(table).map(([path, device]) => ({
      path: `${path}/`,
      type: device.type,
      uuid: path,
      device,
    })),
  };
}

/**
 * Whether a server can become active: it opens a stored device, finds none changed, and opens all that are new. A
 * `prefix` is not allowed.
 */
export function setsUpAudit(entries: Entries, { devices, writable }: AuditSettings = NO_AUDIT): boolean {
  const stored = auditTableIn(entries);
  const opens = ({ options }: Fields): boolean => {
    const { file_path: file = 'stdout', prefix } = (options ?? {}) as Readonly<Record<string, string>>;
    if (prefix !== undefined) return false;
    return file === 'stdout' || writable.some((folder) => file.startsWith(`${folder}/`));
  };
  const fits = ([path, device]: [string, Fields]): boolean =>
    path in stored ? isDeepStrictEqual(stored[path], device) : opens(device);
  const old = Object.values(stored);
  return (old.length === 0 || old.some(opens)) && Object.entries(devices).every(fits);
}

const NO_AUDIT: AuditSettings = { devices: {}, writable: [] };

/** The stanza `audit`, as the operator writes it. */
export type AuditStanza = readonly Readonly<Record<string, AuditTable>>[];

/** The devices of a stanza `audit`. */
export function auditDevicesIn(stanza: AuditStanza = []): AuditTable {
  const devices = stanza
    .flatMap((block) => Object.entries(block))
    .flatMap(([type, table]) => Object.entries(table).map(([path, fields]) => [path, { type, ...fields }]));
  return Object.fromEntries(devices) as AuditTable;
}
