/** Writes the rows of mounts in the form of the live tables. A row keeps all fields, also those that we do not know. */
import { gzipSync } from 'node:zlib';
import * as z from 'zod';
import { parseExactJson } from '../base/json.ts';
import { UnknownLayout } from '../reader/failures.ts';
import { GZIP_MARK, Unpacker } from '../reader/unpacker.ts';
import type { Draft } from './draft.ts';
import { keysBelow, type PlacedMount, type SnapshotInventory } from './inventory.ts';

const rowSchema = z.looseObject({ uuid: z.string() });
const wholeTableSchema = z.looseObject({ entries: z.array(rowSchema).nullable() });
type Row = z.output<typeof rowSchema>;

/**
 * Adds the planned rows to the changes. OpenBao has an entry for each row, and Vault one for each table.
 * @throws {UnknownLayout}
 */
export function writeRows({ sides: { backup, live }, rows, changes }: Draft): void {
  const isWhole = live.survey.held.has('core/mounts');
  for (const [key, mounts] of Map.groupBy(rows, tableKeyOf)) {
    const added = rowsOf(backup, key, mounts);
    const hasOtherForm = isWhole ? keysBelow(live.root, `${key}/`).length > 0 : live.survey.held.has(key);
    if (hasOtherForm) throw new UnknownLayout('has tables of mounts in two forms');
    if (isWhole) changes.written.set(key, withRows(read(live, key, wholeTableSchema), added));
    else for (const row of added) changes.written.set(`${key}/${row.uuid}`, Buffer.from(`${JSON.stringify(row)}\n`));
  }
}

function tableKeyOf({ namespace, table, row }: PlacedMount): string {
  return `${namespace.storage.prefix}core/${row.local ? 'local-' : ''}${table}`;
}

function rowsOf(backup: SnapshotInventory, key: string, mounts: readonly PlacedMount[]): Row[] {
  const whole = backup.survey.held.has(key) ? read(backup, key, wholeTableSchema).entries : undefined;
  const byId = new Map(whole?.map((row) => [row.uuid, row]));
  return mounts.map(({ row: { uuid } }) => byId.get(uuid) ?? read(backup, `${key}/${uuid}`, rowSchema));
}

function withRows(table: z.output<typeof wholeTableSchema>, added: readonly Row[]): Buffer {
  const byId = new Map([...(table.entries ?? []), ...added].map((row) => [row.uuid, row]));
  return Buffer.concat([Buffer.of(GZIP_MARK), gzipSync(JSON.stringify({ ...table, entries: [...byId.values()] }))]);
}

function read<T>(side: SnapshotInventory, key: string, schema: z.ZodType<T>): T {
  const text = side.survey.held.has(key) ? new Unpacker().unpack(side.plaintext(key), 'a table').toString() : '';
  // Durations are in nanoseconds, and beyond 104 days a double would round them.
  const { data } = schema.safeParse(parseExactJson(text));
  if (data === undefined) throw new UnknownLayout('has no table of mounts where it is expected');
  return data;
}
