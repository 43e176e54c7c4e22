import { join } from 'node:path';
import type { AuditSettings } from '../api/audit-device.ts';
import type { PartFault } from '../api/faults.ts';
import { Refused } from '../openbao/refusal.ts';
import { initialize } from './requests.ts';
import { type ServerInput, startServer } from './server.ts';

/** The options that all types of devices share. The others say where a device writes, which a sandbox must not. */
const OF_THE_FORMAT = /^(format|prefix|hmac_accessor|log_raw|elide_list_responses|filter|fallback|exclude)$/;

/** A server without Raft needs no election. */
const STANZAS = {
  storage: [{ inmem: {} }],
  unsafe_allow_api_audit_creation: true,
  allow_audit_log_prefixing: true,
};

/**
 * Gives the options of each audit device to an empty server, for a device that discards its log.
 * @returns the devices whose options the program refuses
 * @throws {Failure} if it takes no such device at all
 */
export async function findRefusedAuditOptions(
  input: ServerInput,
  devices: readonly AuditSettings[],
): Promise<PartFault[]> {
  const toTry = devices
    .map(({ path, options }) => ({ path, options: Object.entries(options ?? {}).filter(isOfTheFormat) }))
    .filter(({ options }) => options.length > 0);
  if (toTry.length === 0) return [];
  const { signal } = input;
  await using server = await startServer({ ...input, folder: join(input.folder, 'audit'), stanzas: STANZAS, env: {} });
  const { token } = await initialize(server.node, 'shamir', signal);
  const enable = async (options: object): Promise<void> => {
    const body = { type: 'file', options: { ...options, file_path: 'discard' } };
    await server.node.request('PUT', 'sys/audit/trial', { token, body, signal });
    await server.node.request('DELETE', 'sys/audit/trial', { token, signal });
  };
  await enable({});
  const faults: PartFault[] = [];
  for (const { path, options } of toTry) {
    await enable(Object.fromEntries(options)).catch((error: unknown) => {
      if (!(error instanceof Refused)) throw error;
      faults.push({ kind: 'audit device', name: path, problem: error.serverText });
    });
  }
  return faults;
}

function isOfTheFormat([name]: readonly [string, string]): boolean {
  return OF_THE_FORMAT.test(name);
}
