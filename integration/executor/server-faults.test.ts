import { beforeAll, describe, expect, test } from '@jest/globals';
import { pack, snapshotFiles } from '../../src/snapshot/testing/generate.ts';
import { append, cutAfter, endAfter, flipByte, stallAfter, type BodyFault } from '../faults/body-faults.ts';
import { FaultProxy, type Fault } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { freshEnvironment, temporaryFile } from '../stores/environment.ts';
import type { Run } from './program.ts';
import { ExecutorHarness, type HarnessOptions } from './harness.ts';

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

/** What is done to the snapshot on its way, and what the run has to say. */
const TABLE: Record<string, { fault: Fault; env?: Record<string, string>; exit: number; says: RegExp }> = {
  'an empty answer with status 200': {
    fault: { respondWith: { status: 200 } },
    exit: 15,
    says: /sent an empty snapshot/,
  },
  'a web page with status 200': {
    fault: { respondWith: { status: 200, body: html, headers: { 'content-type': 'text/html' } } },
    exit: 15,
    says: /returned text\/html instead of a snapshot: .*Sign in/,
  },
  'a web page that calls itself a snapshot': {
    fault: { respondWith: { status: 200, body: html, headers: { 'content-type': 'application/gzip' } } },
    exit: 17,
    says: /Sign in/,
  },
  'a connection that breaks': {
    fault: { response: cutAfter(9_000) },
    exit: 15,
    says: /the snapshot ended early, after/,
  },
  'an early but proper end': {
    fault: { response: endAfter(9_000) },
    exit: 17,
    says: /cut off after 9000 bytes/,
  },
  'a flipped byte': { fault: { response: flipByte(8_000) }, exit: 17, says: /snapshot/ },
  'bytes behind the end': { fault: { response: append('more') }, exit: 17, says: /snapshot/ },
  'no SHA256SUMS.sealed': { fault: { response: send(...unsealed) }, exit: 17, says: /SHA256SUMS\.sealed/ },
  'a stream that stands still': {
    fault: { response: stallAfter(9_000) },
    env: { BACKUP_STALL: '1s' },
    exit: 16,
    says: /sent no data for .* aborted so that another member can become leader/,
  },
};

describe('a snapshot that comes as', () => {
  const runs = new Map<string, { run: Run; rig: ExecutorHarness }>();

  beforeAll(async () => {
    // Side by side, since most of the time they wait before they try again.
    await Promise.all(
      Object.entries(TABLE).map(async ([name, { fault, env = {} }]) => {
        await using proxy = await FaultProxy.start(openbao().addresses[0] ?? '');
        proxy.inject({ ...fault, when: ({ path }) => path === '/v1/sys/storage/raft/snapshot' });
        const rig = await ExecutorHarness.on(openbao(), minio());
        const run = await rig.run(['backup'], { addresses: [proxy.address], env });
        runs.set(name, { run, rig });
      }),
    );
  });

  test.each(Object.entries(TABLE))('%s leaves no object and says why', async (name, { exit, says }) => {
    const outcome = runs.get(name);
    expect(outcome?.run).toMatchObject({
      exitCode: exit,
      report: { ok: false, failure: { exitCode: exit, message: expect.stringMatching(says) } },
    });
    expect(await outcome?.rig.objects()).toEqual([]);
  });
});

describe('a login', () => {
  const TABLE: [string, (rig: ExecutorHarness) => Promise<HarnessOptions>, number, RegExp][] = [
    [
      'with an expired token',
      async () => ({ env: await jwtEnv({ exp: Math.floor(Date.now() / 1_000) - 3_600 }) }),
      13,
      /expired/,
    ],
    [
      'with a token for somebody else',
      async () => ({ env: await jwtEnv({ aud: 'another' }) }),
      13,
      /audience/,
    ],
    [
      'with a role that does not exist',
      () => Promise.resolve({ env: { BAO_JWT_ROLE: 'nobody' } }),
      13,
      /nobody/,
    ],
  ];

  /** A token of its own. */
  async function jwtEnv(claims: Record<string, unknown>): Promise<Record<string, string>> {
    const jwt = await openbao().jwt(claims);
    return { BAO_JWT_FILE: await temporaryFile('jwt', jwt) };
  }

  test.each(TABLE)('%s is refused in the words of the server', async (_name, optionsFor, exit, says) => {
    const rig = await ExecutorHarness.on(openbao(), minio());
    const run = await rig.run(['backup'], await optionsFor(rig));
    expect(run.exitCode).toBe(exit);
    expect(run.stderr).toMatch(says);
    expect(await rig.objects()).toEqual([]);
  });

  test('with a token that may not read snapshots is told what to add to its policy', async () => {
    const rig = await ExecutorHarness.on(openbao(), minio());
    const token = await openbao().request('POST', 'auth/token/create', { policies: ['default'], ttl: '5m' });
    const { auth } = JSON.parse(token.body.toString()) as { auth: { client_token: string } };
    const run = await rig.run(['backup'], { token: auth.client_token });
    expect(run.exitCode).toBe(14);
    expect(run.stderr).toContain('sys/storage/raft/snapshot');
  });
});

describe('a server', () => {
  test('that is sealed is told from one that is away', async () => {
    await using sealed = await OpenBaoServer.start();
    await sealed.seal();
    const rig = await ExecutorHarness.on(openbao(), minio());
    const run = await rig.run(['backup'], { addresses: sealed.addresses });
    expect(run).toMatchObject({ exitCode: 11, report: { failure: { code: 'server-sealed' } } });
    const away = await rig.run(['backup'], { addresses: ['https://127.0.0.1:1'] });
    expect(away).toMatchObject({ exitCode: 10, report: { failure: { code: 'server-unreachable' } } });
    expect(await rig.objects()).toEqual([]);
  });
});
