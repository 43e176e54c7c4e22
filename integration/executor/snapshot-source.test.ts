import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import type { BackupManifest } from '../../src/archive/manifest.ts';
import { hasStandbyReads } from '../../src/openbao/state.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { send } from '../servers/http.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';
import type { Run } from './program.ts';

const cluster = shared(() => OpenBaoServer.start({ nodes: 3, tls: true }));
const minio = shared(() => MinioServer.start());
const SNAPSHOT = 'sys/storage/raft/snapshot';

/** Addresses of the standbys. */
async function standbys(): Promise<string[]> {
  const { address } = await cluster().leader();
  return cluster().addresses.filter((other) => other !== address);
}

/** What has to give the snapshot with the version that runs: up to 2.4 a standby points to its leader. */
async function expectedSource(): Promise<object> {
  const others = await standbys();
  const headers = { 'x-vault-token': await cluster().adminToken() };
  const { status } = await send(`${others[0]}/v1/${SNAPSHOT}`, { headers, ca: cluster().ca });
  expect([200, 307]).toContain(status);
  return status === 200
    ? { role: 'standby', address: expect.stringMatching(new RegExp(others.join('|'))) }
    : { role: 'leader', address: (await cluster().leader()).address };
}

/** What the secret is in a fresh server that gets the latest backup. */
async function restored(harness: ExecutorHarness): Promise<string | undefined> {
  await using fresh = await OpenBaoServer.start({ tls: true, sealKey: cluster().sealKey });
  const run = await harness.with(fresh).run(['restore', 'latest'], { token: await fresh.adminToken() });
  expect(run).toMatchObject({ exitCode: 0, report: { ok: true } });
  return await fresh.secret('greeting');
}

const sourceOf = ({ report }: Run): BackupManifest['source'] =>
  (report?.backup as Pick<BackupManifest, 'source'> | undefined)?.source;

test('a standby gives the snapshot where its version serves it, with all that was written before', async () => {
  const harness = await ExecutorHarness.on(cluster(), minio());
  const expected = await expectedSource();
  await cluster().setSecret('greeting', 'written last');
  const run = await harness.run(['backup']);
  expect(run).toMatchObject({ exitCode: 0, stderr: '' });
  expect(sourceOf(run)).toEqual(expected);
  await cluster().setSecret('greeting', 'later');
  expect(await restored(harness)).toBe('written last');
});

test('a standby that sends an old snapshot leaves no backup, and the leader is asked', async () => {
  const harness = await ExecutorHarness.on(cluster(), minio());
  const { body } = await cluster().request('GET', SNAPSHOT);
  await cluster().setSecret('greeting', 'not in the old snapshot');
  const { address } = await cluster().leader();
  await using proxies = new AsyncDisposableStack();
  const addresses = [address];
  for (const standby of await standbys()) {
    const proxy = proxies.use(await FaultProxy.start(standby));
    const response = { status: 200, body, headers: { 'content-type': 'application/gzip' } };
    proxy.inject({ when: ({ path }) => path === `/v1/${SNAPSHOT}`, respondWith: response });
    addresses.push(proxy.address);
  }
  const run = await harness.run(['backup'], { addresses });
  expect(run).toMatchObject({ exitCode: 0, report: { inventory: { count: 1 } } });
  expect(run.stderr).toMatch(/the snapshot of this standby ends at Raft index \d+, but the leader already had \d+/);
  expect(sourceOf(run)).toEqual({ role: 'leader', address });
  expect(await harness.objects()).toHaveLength(2);
  expect(await restored(harness)).toBe('not in the old snapshot');
});

test('with the quorum lost, a backup by hand saves the survivor and deletes nothing, and a scheduled one fails', async () => {
  await using lost = await OpenBaoServer.start({ nodes: 3 });
  const harness = await ExecutorHarness.on(lost, minio());
  const token = await lost.adminToken();
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  await lost.setSecret('greeting', 'written last');
  const { body } = await lost.request('GET', SNAPSHOT);
  const leader = await lost.leader();
  const [survivor, other] = lost.nodes.filter((node) => node !== leader);
  await Promise.all([leader.stop(), other?.stop()]);
  await using proxy = await FaultProxy.start(survivor?.address ?? '');
  // Up to 2.4 a standby gives no snapshot, to bao neither. The proxy then responds as later ones do. The version tells,
  // and not a request: a standby of 2.7 reloads when it loses its leader, and refuses all requests for that second.
  const givesSnapshot = hasStandbyReads({ version: VERSIONS.openbao });
  if (!givesSnapshot) {
    const response = { status: 200, body, headers: { 'content-type': 'application/gzip' } };
    proxy.inject({ when: ({ path }) => path === `/v1/${SNAPSHOT}`, respondWith: response });
  }
  const run = (...flags: string[]) =>
    harness.run(['backup', '--max-count=1', ...flags], { token, addresses: [proxy.address] });
  const [manual, scheduled] = await Promise.all([run('--output=json'), run('--kind=scheduled')]);
  expect(scheduled).toMatchObject({ exitCode: 12 });
  expect(manual).toMatchObject({ exitCode: 0 });
  // Not the report file, which has notes only where they fit.
  expect(JSON.parse(manual.stdout)).toMatchObject({
    withoutLeader: true,
    inventory: { count: 2 },
    notes: [expect.stringContaining('may lack the last writes')],
  });

  // What a standby responds once it has restarted without a leader.
  const errors = ['raft error when taking snapshot: nothing new to snapshot'];
  await using restarted = await FaultProxy.start(survivor?.address ?? '');
  restarted.inject({
    when: ({ path }) => path === `/v1/${SNAPSHOT}`,
    respondWith: { status: 500, body: JSON.stringify({ errors }) },
  });
  const refused = await harness.run(['backup'], { token, addresses: [restarted.address] });
  expect(refused.exitCode).toBe(12);
  expect(refused.stderr).not.toContain('snapshot save');
  expect(refused.stderr.includes('copy vault.db and raft')).toBe(givesSnapshot);
});
