/**
 * Stands in for an active OpenBao with a database of any size: `node integration/bench/leader.ts BYTES LEVEL`.
 *
 * It responds to the requests of a backup, and streams a generated snapshot as fast as it is read. It sends its address
 * to the process that forked it, and ends with that process.
 */
import type { RequestListener } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack, snapshotFiles } from '../../src/archive/testing/generate.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { LocalServer } from '../servers/local-server.ts';

/** The message to the parent. */
export interface LeaderAddress {
  readonly address: string;
  readonly ca: string;
}

const [stateBytes, level] = process.argv.slice(2).map(Number) as [number, number];
const files = snapshotFiles({ stateBytes });
const version = 'generated';
const cluster = { cluster_id: '00000000-0000-0000-0000-000000000000', cluster_name: 'bench' };
const responses: Readonly<Record<string, object>> = {
  '/v1/sys/health': { initialized: true, sealed: false, standby: false, version, ...cluster },
  '/v1/sys/leader': { ha_enabled: true, is_self: true },
  '/v1/sys/seal-status': { type: 'static', initialized: true, sealed: false, version },
  '/v1/sys/internal/ui/mounts': {},
};

const respond: RequestListener = (request, response) => {
  const path = request.url?.split('?')[0] ?? '';
  if (path !== '/v1/sys/storage/raft/snapshot') {
    response.end(JSON.stringify(responses[path] ?? {}));
    return;
  }
  response.setHeader('content-type', 'application/gzip');
  // A reader that leaves early reports that with its own exit code.
  pipeline(Readable.from(pack(files, level)), response).catch(() => undefined);
};

await using server = await LocalServer.start(respond, { tls: true });
process.send?.({ address: server.address, ca: (await authority()).pem } satisfies LeaderAddress);
await new Promise((resolve) => process.once('disconnect', resolve));
