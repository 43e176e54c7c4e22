import { type AuditSettings, summarizeAuditDevice } from '../../src/api/audit-device.ts';
import type { Random } from '../../src/base/testing/oracle.ts';
import { contentOf } from '../machine/files.ts';
import { alphanumeric } from '../machine/identifiers.ts';
import type { SimulatedProcess } from '../machine/process.ts';
import { readArchive } from '../openbao/archive.ts';
import { auditTableIn } from '../openbao/audit.ts';
import { staticKeys } from '../openbao/configuration.ts';
import { clusterIdIn } from '../openbao/first-data.ts';
import type { OpenBao } from '../openbao/openbao.ts';
import { VERSION } from '../openbao/server.ts';
import type { OpenedSandbox } from '../programs/outside.ts';

/**
 * Starts a server on the data of a snapshot, for as long as a process runs. Undefined if its keys do not open the data.
 */
export function openSandbox(
  { openbao, random }: { readonly openbao: OpenBao; readonly random: Random },
  process: SimulatedProcess,
  snapshot: Buffer,
  seal: Readonly<Record<string, string>>,
): OpenedSandbox | undefined {
  const { entries, index = 1 } = readArchive(snapshot) ?? {};
  if (entries === undefined) return undefined;
  const host = `sandbox-${alphanumeric(random, 8).toLowerCase()}`;
  const keys = staticKeys(seal, (path) => contentOf(process.launch.files, path) ?? Buffer.alloc(0));
  const replica = { entries, index, term: 1, peers: [{ id: host, host, isVoter: true }] };
  const server = openbao.start({ id: host, host, keys, version: process.launch.serverVersion ?? VERSION }, { replica });
  const close = (): void => openbao.stop(server);
  process.onEnd(close);
  if (server.replica === undefined) return undefined;
  openbao.raft.elect(server);
  return {
    address: server.address,
    token: openbao.rootToken(server),
    clusterId: clusterIdIn(entries),
    auditDevices: Object.entries(auditTableIn(entries)).map(([path, fields]) =>
      summarizeAuditDevice({ path, description: '', local: false, ...fields } as AuditSettings),
    ),
    close,
  };
}
