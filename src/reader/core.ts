import { type AuditDevice, type AuditSettings, summarizeAuditDevice } from '../api/audit-device.ts';
import { Keyring, type Keys } from './keys.ts';
import { NamespaceStorage } from './namespace-storage.ts';
import { Unpacker } from './unpacker.ts';

/** What the beginning of a snapshot shows to the right keys. */
export interface OpenedCore {
  readonly keyring: Keyring;
  readonly auditDevices: readonly AuditDevice[];
  /** The same devices with their options, which can have credentials. */
  readonly auditSettings: readonly AuditSettings[];
}

/**
 * Decrypts the keyring and the audit devices of a snapshot. Nothing here verifies it.
 * @param entries those below `core/` with the keys and the tables of audit devices
 * @returns undefined if the keys are wrong
 * @throws {Failure} `UnknownLayout`, or `snapshot-unproven` for a table that the keyring does not decrypt
 */
export function openCore(entries: ReadonlyMap<string, Buffer>, keys: Keys): OpenedCore | undefined {
  const keyring = Keyring.open(entries, keys);
  if (keyring === undefined) return undefined;
  const storage = new NamespaceStorage('', () => keyring, new Unpacker());
  for (const [key, value] of entries) storage.entries.set(key, value);
  const auditSettings = [...storage.table('audit').values()];
  return { keyring, auditDevices: auditSettings.map(summarizeAuditDevice), auditSettings };
}
