import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { type CannedResponse, ReplayServer } from '../../../openbao/testing/replay-server.ts';
import { execute } from '../../testing/command-line.ts';

const ATTEMPT = 'sys/generate-root/attempt';
const refusal = (status: number, text: string): CannedResponse => ({ status, body: { errors: [text] } });

/** An OpenBao that needs two recovery keys, and refuses all. */
const RESPONSES: Readonly<Record<string, CannedResponse>> = {
  'GET sys/health': { body: { initialized: true, version: '2.6.2', cluster_id: 'one' } },
  'GET sys/leader': { body: { ha_enabled: true, is_self: true } },
  'GET sys/seal-status': {
    body: { type: 'static', initialized: true, version: '2.6.2', recovery_seal: true, t: 2, n: 3 },
  },
  [`GET ${ATTEMPT}`]: { body: { started: false, required: 2 } },
  [`PUT ${ATTEMPT}`]: { body: { nonce: 'nonce', otp: 'otp' } },
  [`DELETE ${ATTEMPT}`]: { status: 204 },
  'PUT sys/generate-root/update': refusal(400, 'root generation aborted: unable to authenticate'),
};

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'generate-root-'));
});
afterEach(() => rm(folder, { recursive: true }));

/** Runs the command with so many keys, expects that it writes no file, and returns its error and its writes. */
async function fail(count: number, changes: typeof RESPONSES = {}, file = 'root.token') {
  const writes: string[] = [];
  await using server = await ReplayServer.start((method, path) => {
    if (method !== 'GET') writes.push(`${method} ${path}`);
    return { ...RESPONSES, ...changes }[`${method} ${path}`] ?? { status: 404 };
  });
  const keys = Array.from({ length: count }, (_, at) => (0xa0 + at).toString(16).repeat(33));
  await writeFile(join(folder, 'keys'), keys.join('\n'));
  const flags = [`--unseal-keys-file=${join(folder, 'keys')}`, `--file=${join(folder, file)}`];
  const { code, stderr } = await execute(['generate-root', `--address=${server.address}`, ...flags]);
  expect(await readdir(folder)).toEqual(['keys']);
  for (const key of keys) expect(stderr).not.toContain(key);
  return { code, stderr, writes };
}

test.each([
  [
    'the endpoints are closed, as from OpenBao 2.5.3 on',
    { [`GET ${ATTEMPT}`]: refusal(405, 'unsupported operation') },
    /without a login.*listener.*disable_unauthed_generate_root_endpoints = false/s,
  ],
  ['others have begun', { [`GET ${ATTEMPT}`]: { body: { started: true, required: 2 } } }, /has already begun/],
  [
    'the server needs more',
    { [`GET ${ATTEMPT}`]: { body: { started: false, required: 3 } } },
    /the server needs 3 recovery keys, but got only 2/,
  ],
])('no key is sent if %s', async (_what, changes, message) => {
  expect(await fail(2, changes)).toEqual({ code: 2, stderr: expect.stringMatching(message), writes: [] });
});

test('no token is generated for a file that exists', async () => {
  expect(await fail(2, {}, 'keys')).toEqual({
    code: 2,
    stderr: expect.stringContaining('exists already'),
    writes: [],
  });
});

test.each([
  [3, 3, 'refused the recovery keys: one is wrong'],
  [20, 100, 'refused the first 100 sets of the 20 recovery keys'],
])('of %d wrong keys, %d sets are tried, and each attempt is cancelled', async (count, sets, message) => {
  const { stderr, writes } = await fail(count);
  expect(stderr).toContain(message);
  expect(writes.filter((write) => write.endsWith(ATTEMPT))).toEqual(
    Array.from({ length: sets }, () => [`PUT ${ATTEMPT}`, `DELETE ${ATTEMPT}`]).flat(),
  );
});

test('another failure of the server is not blamed on the keys', async () => {
  const { code, stderr, writes } = await fail(3, {
    'PUT sys/generate-root/update': refusal(500, 'audit failed'),
  });
  expect([code, writes.length]).toEqual([15, 3]);
  expect(stderr).toContain('audit failed');
});
