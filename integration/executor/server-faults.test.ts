import { beforeAll, describe, expect, test } from '@jest/globals';
import { pack, snapshotFiles } from '../../src/archive/testing/generate.ts';
import { append, type BodyFault, cutAfter, endAfter, flipByte, stallAfter } from '../faults/body-faults.ts';
import { type Fault, FaultProxy } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { freshEnvironment, temporaryFile } from '../stores/environment.ts';
import { ExecutorHarness, type HarnessOptions } from './harness.ts';
import type { Run } from './program.ts';

freshEnvironment();
const openbao = shared(() => OpenBaoServer.start({ tls: true }));
const minio = shared(() => MinioServer.start({ tls: true }));

/** Replaces all that a server sends. */
const send = (...chunks: Buffer[]): BodyFault => ({
  changesLength: true,
  apply: async function* (body) {
    await Array.fromAsync(body);
    yield* chunks;
  },
});

const unsealed = [...pack(snapshotFiles({ stateBytes: 1_000 }).slice(0, 3), 6)];
const html = '<html><title>Sign in</title></html>';

/** What is done to the snapshot on its way, and the expected error. */
const TABLE: Record<string, { fault: Fault; env?: Record<string, string>; exit: number; message: RegExp }> = {
  'an empty response with status 200': {
    fault: { respondWith: { status: 200 } },
    exit: 15,
    message: /sent an empty snapshot/,
  },
  'a web page with status 200': {
    fault: { respondWith: { status: 200, body: html, headers: { 'content-type': 'text/html' } } },
    exit: 15,
    message: /returned text\/html instead of a snapshot: .*Sign in/,
  },
  'a web page that calls itself a snapshot': {
    fault: { respondWith: { status: 200, body: html, headers: { 'content-type': 'application/gzip' } } },
    exit: 17,
    message: /Sign in/,
  },
  'a connection that breaks': {
    fault: { response: cutAfter(9_000) },
    exit: 15,
    message: /the snapshot ended early, after/,
  },
  'an early but proper end': {
    fault: { response: endAfter(9_000) },
    exit: 17,
    message: /cut off after 9000 bytes/,
  },
  'a flipped byte': { fault: { response: flipByte(8_000) }, exit: 17, message: /snapshot/ },
  'bytes behind the end': { fault: { response: append('more') }, exit: 17, message: /snapshot/ },
  'no SHA256SUMS.sealed': { fault: { response: send(...unsealed) }, exit: 17, message: /SHA256SUMS\.sealed/ },
  'a stream that stands still': {
    fault: { response: stallAfter(9_000) },
    env: { BACKUP_STALL: '1s' },
    exit: 16,
    message: /sent no data for .* aborted so that another member can become leader/,
  },
};

describe('a snapshot that comes as', () => {
  const runs = new Map<string, { run: Run; harness: ExecutorHarness }>();

  beforeAll(async () => {
    // Side by side, since most of the time they wait before they try again.
    await Promise.all(
      Object.entries(TABLE).map(async ([name, { fault, env = {} }]) => {
        await using proxy = await FaultProxy.start(openbao().addresses[0] ?? '');
        proxy.inject({ ...fault, when: ({ path }) => path === '/v1/sys/storage/raft/snapshot' });
        const harness = await ExecutorHarness.on(openbao(), minio());
        const run = await harness.run(['backup'], { addresses: [proxy.address], env });
        runs.set(name, { run, harness });
      }),
    );
  });

  test.each(Object.entries(TABLE))('%s leaves no object and reports why', async (name, { exit, message }) => {
    const outcome = runs.get(name);
    expect(outcome?.run).toMatchObject({
      exitCode: exit,
      report: { ok: false, failure: { exitCode: exit, message: expect.stringMatching(message) } },
    });
    expect(await outcome?.harness.objects()).toEqual([]);
  });
});

describe('a login', () => {
  const TABLE: [string, (harness: ExecutorHarness) => Promise<HarnessOptions>, number, RegExp][] = [
    [
      'with an expired token',
      async () => ({ env: await jwtEnv({ exp: Math.floor(Date.now() / 1_000) - 3_600 }) }),
      13,
      /expired/,
    ],
    ['with a token for another subject', async () => ({ env: await jwtEnv({ aud: 'another' }) }), 13, /audience/],
    ['with a role that does not exist', () => Promise.resolve({ env: { BAO_JWT_ROLE: 'nobody' } }), 13, /nobody/],
  ];

  /** A token of its own. */
  async function jwtEnv(claims: Record<string, unknown>): Promise<Record<string, string>> {
    const jwt = await openbao().jwt(claims);
    return { BAO_JWT_FILE: await temporaryFile('jwt', jwt) };
  }

  test.each(TABLE)('%s is refused with the message of the server', async (_name, optionsFor, exit, message) => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const run = await harness.run(['backup'], await optionsFor(harness));
    expect(run.exitCode).toBe(exit);
    expect(run.stderr).toMatch(message);
    expect(await harness.objects()).toEqual([]);
  });

  test('with a token that may not read snapshots is shown what to add to its policy', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const token = await openbao().request('POST', 'auth/token/create', { policies: ['default'], ttl: '5m' });
    const { auth } = JSON.parse(token.body.toString()) as { auth: { client_token: string } };
    const run = await harness.run(['backup'], { token: auth.client_token });
    expect(run.exitCode).toBe(14);
    expect(run.stderr).toContain('sys/storage/raft/snapshot');
  });
});

describe('a server', () => {
  test('that is sealed is distinguished from one that is unreachable', async () => {
    await using sealed = await OpenBaoServer.start();
    await sealed.seal();
    const harness = await ExecutorHarness.on(openbao(), minio());
    const run = await harness.run(['backup'], { addresses: sealed.addresses });
    expect(run).toMatchObject({ exitCode: 11, report: { failure: { code: 'server-sealed' } } });
    const away = await harness.run(['backup'], { addresses: ['https://127.0.0.1:1'] });
    expect(away).toMatchObject({ exitCode: 10, report: { failure: { code: 'server-unreachable' } } });
    expect(await harness.objects()).toEqual([]);
  });
});
