import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import { entryAt } from '../archive/state.ts';
import { makeRecoveryToken, sendSnapshot } from './requests.ts';
import { AUDIT_TABLES, snapshotOf } from './rewrite-backup.ts';
import { poll, startServer, type Server, type ServerInput } from './server.ts';

/** An encrypted table without devices has some 65 bytes, one with a device more than 250. */
const MAX_EMPTY_TABLE = 150;
/** Timeout of each wait, in milliseconds. */
const TIMEOUT = 30_000;

/** An entry `core/mounts` that cannot be decrypted. A server that loads it fails before it sets up audit devices. */
const BROKEN_MOUNTS = Buffer.from(
  '\x17\x0a\x0bcore/mounts\x12\x08\x00\x00\x00\x01\x00\x00\x00\x00',
  'latin1',
);

const rawSchema = z.object({ data: z.object({ value: z.string() }) });
const tableSchema = z.object({
  entries: z.array(
    z.object({ path: z.string(), type: z.string(), options: z.record(z.string(), z.string()).nullish() }),
  ),
});

/** Keys of the audit tables among entries of `state.bin` that list at least one device. */
export function usedAuditTables(entries: Buffer): string[] {
  const keys: string[] = [];
  for (let entry = entryAt(entries, 0); typeof entry === 'object'; entry = entryAt(entries, entry.end)) {
    const key = entry.key.toString('latin1');
    if (AUDIT_TABLES.includes(key) && entry.end - entry.keyEnd > MAX_EMPTY_TABLE) keys.push(key);
  }
  return keys;
}

/** An open sandbox whose data is no longer needed. */
export interface UsedSandbox {
  readonly server: Server;
  readonly input: ServerInput;
  readonly token: string;
  /** As many unseal or recovery keys as it needs. */
  readonly keys: readonly string[];
}

/**
 * Describes the audit devices of a backup, such as `file/ (/var/log/audit.log)`. This stops the sandbox.
 *
 * Their table can only be decrypted under its own name, and a server that finds it there writes to the devices. So it is read
 * in recovery mode, which sets up nothing.
 * @param entries the keys and audit tables of the backup, as stored in `state.bin`
 */
export async function readAuditDevices(sandbox: UsedSandbox, entries: Buffer): Promise<string[]> {
  const { server, input, keys } = sandbox;
  const { signal } = input;
  await sendSnapshot(server.node, sandbox.token, snapshotOf(Buffer.concat([entries, BROKEN_MOUNTS])), signal);
  await poll(server, TIMEOUT, signal, () =>
    Promise.resolve(/mount table/.test(server.errors()) || undefined),
  );
  await server[Symbol.asyncDispose]();
  await using recovery = await startServer({ ...input, isRecovery: true });
  const token = await makeRecoveryToken(recovery.node, keys, signal);
  const devices: string[] = [];
  for (const table of usedAuditTables(entries)) {
    const raw = rawSchema.parse(await recovery.node.request('GET', `sys/raw/${table}`, { token, signal }));
    for (const { path, type, options } of tableSchema.parse(parseJson(raw.data.value)).entries) {
      // Other options, such as the URL of an HTTP device, may contain credentials.
      devices.push(`${path} (${options?.file_path ?? options?.path ?? options?.address ?? type})`);
    }
  }
  return devices;
}
