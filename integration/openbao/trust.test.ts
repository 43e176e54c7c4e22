import { once } from 'node:events';
import https from 'node:https';
import tls from 'node:tls';
import { describe, expect, test } from '@jest/globals';
import { Authority, authority } from '../../src/base/testing/certificates.ts';
import { Connection, responseTo } from '../../src/openbao/connection.ts';
import { SnapshotConnection } from '../../src/openbao/snapshot-connection.ts';
import { StoreTransport } from '../../src/stores/common/transport.ts';
import { LocalServer } from '../servers/local-server.ts';
import { shared } from '../servers/shared.ts';

const server = shared(() => LocalServer.start((_request, response) => response.end(), { tls: true }));

/** What the server shows, as `openssl s_client` saves it. */
async function certificate(): Promise<string> {
  const { hostname, port } = new URL(server().address);
  const socket = tls.connect({ host: hostname, port: Number(port), ca: (await authority()).pem });
  await once(socket, 'secureConnect');
  const shown = socket.getPeerX509Certificate();
  socket.destroy();
  return shown?.toString() ?? '';
}

const AUTHORITIES: [string, () => Promise<string>, number | undefined][] = [
  ['its root', async () => (await authority()).pem, 200],
  ['its own certificate, without a root', certificate, 200],
  ['another CA', async () => (await Authority.create('other')).pem, undefined],
];

/** The status of a response; undefined where the connection was refused. */
const statusOf = (request: ReturnType<typeof https.request>): Promise<number | undefined> =>
  responseTo(request.end()).then(
    ({ statusCode }) => statusCode,
    () => undefined,
  );

test.each(AUTHORITIES)('OpenBao is reached with %s as its CA', async (_what, pem, expected) => {
  const connection = new Connection({ url: server().address, ca: await pem() }, false);
  const signal = AbortSignal.timeout(5_000);
  const call = { method: 'GET', path: 'sys/health', headers: {}, signal };
  expect(await statusOf(connection.begin(call))).toBe(expected);
  connection.close();
});

describe.each(['ca', 'extraCas'])('with %s', (option) => {
  test.each(AUTHORITIES)('requests and the snapshot reader treat %s alike', async (_what, pem, expected) => {
    const route = {
      url: server().address,
      ...(option === 'ca' ? { ca: await pem() } : { extraCas: [await pem()] }),
    };
    const signal = AbortSignal.timeout(30_000);
    const requests = new Connection(route, false);
    const reader = new SnapshotConnection(route, signal);
    const read = reader.get('sys/health').then(
      ({ status }) => status,
      () => undefined,
    );
    const requested = statusOf(requests.begin({ method: 'GET', path: 'sys/health', headers: {}, signal }));
    expect(await Promise.all([read, requested])).toEqual([expected, expected]);
    requests.close();
    reader.close();
  });
});

test.each(AUTHORITIES)('a store is reached with %s as its CA', async (_what, pem, expected) => {
  const transport = new StoreTransport({}, { credentials: { caCert: await pem() }, timeout: 5_000 }, {});
  const agent = transport.agentFor({ protocol: 'https:' });
  expect(await statusOf(https.request(server().address, { agent }))).toBe(expected);
  transport.close();
});
