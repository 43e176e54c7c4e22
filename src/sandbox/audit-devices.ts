import * as z from 'zod';
import type { AuditSettings } from '../api/audit-device.ts';
import { listsAuditDevices } from '../archive/audit-tables.ts';
import { entryAt } from '../archive/state.ts';
import { parseJson } from '../base/json.ts';
import { makeRecoveryToken } from '../openbao/root-token.ts';
import { tableEntrySchema } from '../reader/tables.ts';
import { sendSnapshot } from './requests.ts';
import { snapshotOf } from './rewrite-backup.ts';
import { poll, type Server, type ServerInput, startServer } from './server.ts';

/** Timeout of each wait, in milliseconds. */
const TIMEOUT_MS = 30_000;

/** An entry `core/mounts` that cannot be decrypted. A server that loads it fails before it sets up audit devices. */
const BROKEN_MOUNTS = Buffer.from('\x17\x0a\x0bcore/mounts\x12\x08\x00\x00\x00\x01\x00\x00\x00\x00', 'latin1');

const rawSchema = z.object({ data: z.object({ value: z.string() }) });

/** Keys of the audit tables among entries of `state.bin` that list at least one device. */
export function usedAuditTables(entries: Buffer): string[] {
  const keys: string[] = [];
  for (let entry = entryAt(entries, 0); typeof entry === 'object'; entry = entryAt(entries, entry.end)) {
    if (listsAuditDevices(entry.key, entry.end - entry.keyEnd)) keys.push(entry.key.toString('latin1'));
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
 * Reads the audit devices of a backup. This stops the sandbox.
 *
 * Their table can only be decrypted under its own name, and a server that finds it there writes to the devices. So it
 * is read in recovery mode, which sets up nothing.
 * @param entries the keys and audit tables of the backup, as stored in `state.bin`
 */
export async function readAuditDevices(sandbox: UsedSandbox, entries: Buffer): Promise<AuditSettings[]> {
  const { server, input, keys } = sandbox;
  const { signal } = input;
  await sendSnapshot(server.node, sandbox.token, snapshotOf(Buffer.concat([entries, BROKEN_MOUNTS])), signal);
  await poll(server, TIMEOUT_MS, signal, () => Promise.resolve(/mount table/.test(server.errors()) || undefined));
  await server[Symbol.asyncDispose]();
  await using recovery = await startServer({ ...input, isRecovery: true });
  const token = await makeRecoveryToken(recovery.node, keys, signal);
  const devices: AuditSettings[] = [];
  for (const table of usedAuditTables(entries)) {
    const raw = rawSchema.parse(await recovery.node.request('GET', `sys/raw/${table}`, { token, signal }));
    devices.push(...tableEntrySchema.parse(parseJson(raw.data.value)));
  }
  return devices;
}
