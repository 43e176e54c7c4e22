/**
 * The entries of a snapshot that list its audit devices. They are encrypted, but their size shows whether they list
 * any.
 */

/** The keys of the entries that list audit devices. */
export const AUDIT_TABLES: readonly string[] = ['core/audit', 'core/local-audit'];

/**
 * The most bytes of a table that counts as empty. An encrypted table without devices has some 65 bytes, one with a
 * device more than 250.
 */
const MAX_EMPTY_TABLE = 150;

const KEYS = AUDIT_TABLES.map((key) => Buffer.from(key));

/**
 * Whether an entry is a table with at least one audit device.
 * @param bytes the size of all that follows its key
 */
export function listsAuditDevices(key: Buffer, bytes: number): boolean {
  return bytes > MAX_EMPTY_TABLE && KEYS.some((one) => one.length === key.length && one.equals(key));
}
