import { once } from 'node:events';
import http, { type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { contextFor } from '../testing/context.ts';
import { GcsRequests } from './client.ts';

test('objects are requested as they are stored, never compressed on the way', async () => {
  const seen: IncomingHttpHeaders[] = [];
  const server = http.createServer(({ headers }, response) => {
    seen.push(headers);
    response.end('a snapshot');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const requests = new GcsRequests({
    endpoint: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`),
    bucket: 'backups',
    project: undefined,
    kmsKey: undefined,
    identity: () => Promise.resolve({}),
    transport: contextFor({}, 10_000).transport,
  });
  try {
    const content = await buffer(await requests.download('one.snap', new AbortController().signal));
    expect(content.toString()).toBe('a snapshot');
    expect(seen).toEqual([expect.objectContaining({ 'accept-encoding': 'identity' })]);
  } finally {
    requests.close();
    server.close();
  }
});
