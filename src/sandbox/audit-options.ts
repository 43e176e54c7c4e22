import { join } from 'node:path';
import type { AuditSettings } from '../api/audit-device.ts';
import type { PartFault } from '../api/faults.ts';
import { Refused } from '../openbao/refusal.ts';
import { initialize } from './requests.ts';
import { type ServerInput, startServer } from './server.ts';

/** The options that say where a device writes, which a sandbox must not. All others are tried. */
const OF_THE_DESTINATION = /^(file_path|path|address|socket_type|write_timeout|facility|tag|uri|headers)$/;

/** A server without Raft needs no election. */
const STANZAS = {
  storage: [{ inmem: {} }],
  unsafe_allow_api_audit_creation: true,
  allow_audit_log_prefixing: true,
};

/**
 * Gives the options of each audit device to an empty server, for a device that writes into the sandbox's folder.
 * @returns the devices whose options the program refuses
 * @throws {Failure} if it takes no such device at all
 */
export async function findRefusedAuditOptions(
  input: ServerInput,
  devices: readonly AuditSettings[],
): Promise<PartFault[]> {
  const toTry = devices
    .map(({ path, options }) => ({
      path,
      options: Object.entries(options ?? {}).filter(([name]) => !OF_THE_DESTINATION.test(name)),
    }))
    .filter(({ options }) => options.length > 0);
  if (toTry.length === 0) return [];
  const { signal } = input;
  const folder = join(input.folder, 'audit');
  await using server = await startServer({ ...input, folder, stanzas: STANZAS, env: {} });
  const { token } = await initialize(server.node, 'shamir', signal);
  const enable = async (options: object, file: string): Promise<void> => {
    const body = { type: 'file', options: { ...options, file_path: join(folder, `${file}.log`) } };
    await server.node.request('PUT', 'sys/audit/trial', { token, body, signal });
    await server.node.request('DELETE', 'sys/audit/trial', { token, signal });
  };
  await enable({}, 'plain');
  const faults: PartFault[] = [];
  for (const [at, { path, options }] of toTry.entries()) {
    await enable(Object.fromEntries(options), String(at)).catch((error: unknown) => {
      if (!(error instanceof Refused)) throw error;
      faults.push({ kind: 'audit device', name: path, problem: error.serverText });
    });
  }
  return faults;
}
