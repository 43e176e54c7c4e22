import { describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { manifestKey } from '../../src/archive/keys.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { throttle } from '../faults/body-faults.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { send } from '../servers/http.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start({ tls: true }));
const minio = shared(() => MinioServer.start({ tls: true }));

/** A server that crashes between its response and applying the snapshot comes back as if it had never got one. */
async function restoreThrough(drops: number): Promise<{ exitCode: number | null; posts: number }> {
  const [address = ''] = openbao().addresses;
  await using proxy = await FaultProxy.start(address);
  const isPost = ({ method, path }: { method: string; path: string }): boolean =>
    method === 'POST' && path.endsWith('/raft/snapshot');
  proxy.inject({ when: isPost, times: drops, respondWith: { status: 204 } });
  const harness = await ExecutorHarness.on(openbao(), minio());
  await openbao().setSecret('greeting', 'backed up');
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  await openbao().setSecret('greeting', 'later');
  const token = await openbao().adminToken();
  const { exitCode } = await harness.run(['restore'], { addresses: [proxy.address], token });
  return { exitCode, posts: proxy.requests.filter(isPost).length };
}

test('a snapshot that the server took and did not apply is sent once more', async () => {
  expect(await restoreThrough(1)).toEqual({ exitCode: 0, posts: 2 });
  expect(await openbao().secret('greeting')).toBe('backed up');
});

test('one that it drops again is not called restored', async () => {
  expect(await restoreThrough(2)).toEqual({ exitCode: 43, posts: 2 });
  expect(await openbao().secret('greeting')).toBe('later');
});

test('UNDO-1: without a terminal the data is backed up first, and a restore that cannot do that is refused', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  const token = await openbao().adminToken();
  await openbao().setSecret('greeting', 'backed up');
  await harness.run(['backup']);
  await openbao().setSecret('greeting', 'later');
  await harness.run(['restore'], { token });
  expect(await openbao().secret('greeting')).toBe('backed up');
  const [first = '', saved = ''] = await harness.snapshotKeys();
  await harness.run(['restore', saved], { token });
  expect(await openbao().secret('greeting')).toBe('later');

  const policy = 'path "sys/storage/raft/snapshot" { capabilities = ["update"] }';
  await openbao().write('sys/policies/acl/only-restore', { policy });
  await openbao().write('auth/token/create', { id: 'only-restore', policies: ['only-restore'] });
  const refused = await harness.run(['restore', first], { token: 'only-restore' });
  expect(refused.stderr).toMatch(/could not be backed up, so nothing was restored[^]*add --skip-backup/);
  expect(await openbao().secret('greeting')).toBe('later');
  expect(await harness.run(['restore', first, '--yes'], { token: 'only-restore' })).toMatchObject({ exitCode: 0 });
  expect(await openbao().secret('greeting')).toBe('backed up');
});

test('a secret ID for one login is enough for the backup and the restore', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  const policy = 'path "sys/storage/raft/snapshot" { capabilities = ["read", "update"] }';
  await harness.run(['backup']);
  await openbao().write('sys/policies/acl/once', { policy });
  await openbao().write('sys/auth/once', { type: 'approle' });
  await openbao().write('auth/once/role/r', { role_id: 'r', token_policies: ['once'], secret_id_num_uses: 1 });
  await openbao().write('auth/once/role/r/custom-secret-id', { secret_id: 's' });
  const env = { BAO_APPROLE_MOUNT: 'once', BAO_ROLE_ID_FILE: '{role}', BAO_SECRET_ID_FILE: '{secret}' };
  const credentials = { ...minio().credentials, role: 'r', secret: 's' };
  expect(await harness.run(['restore'], { token: '', env, credentials })).toMatchObject({
    exitCode: 0,
    report: { restored: { proven: true, preRestoreBackup: expect.any(String) } },
  });
});

test('a restore that does not settle is recorded, says how to undo it, and later ones do not displace its backup', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  const token = await openbao().adminToken();
  await harness.run(['backup']);
  const stopped = await FaultProxy.start(openbao().addresses.join());
  const addresses = [...openbao().addresses, stopped.address];
  await stopped[Symbol.asyncDispose]();

  const run = await harness.run(['restore', '--yes', '--wait=8s'], { token, addresses, typed: [] });
  const saved = (await harness.snapshotKeys()).find((key) => key.includes('pre-restore'));
  expect(run.exitCode).toBe(42);
  expect(run.stdout).toContain(
    `not confirmed that its data is replaced. To undo: backup-executor restore ${shortId(saved ?? '')}`,
  );
  for (let more = 0; more < 3; more += 1) await harness.run(['backup', '--kind=pre-restore']);
  expect(await harness.run(['backup', '--max-count=1'])).toMatchObject({ exitCode: 0 });
  const keys = await harness.keys();
  expect(keys).toEqual(expect.arrayContaining([saved, expect.stringMatching(/restore-.*\.started$/)]));
});

test('a restore with another origin keeps its backup from prune, and latest warns', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  for (let count = 0; count < 3; count += 1) await harness.run(['backup']);
  const [restored = '', , latest] = await harness.snapshotKeys();
  const token = await openbao().adminToken();
  const run = await harness.run(['restore', restored, '--origin=another', '--skip-backup'], { token });
  expect(run).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('If this was a test') });

  expect(await harness.run(['prune', '--max-count=1'])).toMatchObject({ exitCode: 0 });
  expect(await harness.snapshotKeys()).toEqual([restored, latest]);
  expect((await harness.run(['verify'])).stderr).toContain(`${shortId(restored)} has since been restored`);
  await harness.run(['backup', '--max-count=1']);
  expect(await harness.snapshotKeys()).not.toContain(restored);
});

test('a restore with an unknown outcome says how to undo it', async () => {
  await using proxy = await FaultProxy.start(openbao().addresses.join());
  proxy.inject({
    when: ({ method, path }) => method === 'POST' && path.endsWith('/raft/snapshot'),
    respondWith: { status: 504, body: 'Gateway Timeout' },
  });
  const harness = await ExecutorHarness.on(openbao(), minio());
  await harness.run(['backup']);
  const token = await openbao().adminToken();
  const run = await harness.run(['restore', '--yes'], { token, addresses: [proxy.address], typed: [] });
  expect(run.exitCode).toBe(15);
  expect(run.stdout).toMatch(/may have applied the snapshot\. To undo: backup-executor restore [a-z]{8} /);
});

test('a backup of a newer OpenBao is refused before anything is sent', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await openbao().setSecret('greeting', 'kept');
  const { report } = await harness.run(['backup']);
  const { key } = report?.backup as { key: string };
  const store = await openFor(minio().target(harness.bucket), minio().credentials);
  const { chunks } = await store.read(manifestKey(key), neverAborted);
  const manifest = Buffer.concat(await Array.fromAsync(chunks, (chunk) => Buffer.from(chunk))).toString();
  await store.delete(manifestKey(key), neverAborted);
  const newer = manifest.replace(/"version": "\d+\./, '"version": "99.');
  await store.putNew(manifestKey(key), Buffer.from(newer), neverAborted);
  store.close();
  const run = await harness.run(['restore'], { token: await openbao().adminToken() });
  expect(run).toMatchObject({
    exitCode: 41,
    stderr: expect.stringMatching(`was made by OpenBao 99\\..*the cluster runs ${VERSIONS.openbao}`),
  });
});

describe('with a secret that was written after the backup', () => {
  const harness = shared(async () => {
    const made = await ExecutorHarness.on(openbao(), minio());
    await openbao().setSecret('greeting', 'backed up');
    expect(await made.run(['backup'])).toMatchObject({ exitCode: 0 });
    await openbao().setSecret('greeting', 'later');
    return { made, [Symbol.asyncDispose]: () => Promise.resolve() };
  });
  const expectUnchanged = async (): Promise<void> => {
    expect(await openbao().secret('greeting')).toBe('later');
    expect(await harness().made.objects()).toHaveLength(2);
  };

  test.each([
    ['another word', 'y\n'],
    ['Ctrl-C', '\u0003'],
    ['Ctrl-D', '\u0004'],
  ])('a terminal shows server, backup and loss, and %s changes nothing', async (_what, keys) => {
    const run = await harness().made.run(['restore'], { token: await openbao().adminToken(), typed: [keys] });
    expect(run.stdout).toContain(`Server  ${openbao().addresses.join()}`);
    expect(run.stdout).toMatch(/Backup {2}default\/tested\/.*Lost {4}everything written since 20/s);
    expect(run.exitCode).toBe(3);
    await expectUnchanged();
  });

  test('a login that may not back up is asked a second time', async () => {
    await openbao().write('sys/policies/acl/restore', {
      policy: 'path "sys/storage/raft/snapshot" { capabilities = ["update"] }',
    });
    const { body } = await openbao().request('POST', 'auth/token/create', { policies: ['restore'] });
    const token = (JSON.parse(body.toString()) as { auth: { client_token: string } }).auth.client_token;
    const run = await harness().made.run(['restore'], { token, typed: ['restore\n', 'no\n'] });
    expect(run).toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/cannot be undone.*server-forbidden/),
    });
    await expectUnchanged();
  });

  test('a login that may not restore is not asked, and makes no backup', async () => {
    const run = await harness().made.run(['restore', '--yes'], { typed: [] });
    expect(run).toMatchObject({ exitCode: 14, stdout: expect.stringContaining('may not restore') });
    await expectUnchanged();
  });

  test('--dry-run changes nothing, and finds a login that may not restore', async () => {
    const run = await harness().made.run(['restore', '--dry-run'], { token: await openbao().adminToken() });
    expect(run).toMatchObject({
      exitCode: 0,
      stdout: expect.stringContaining('Lost '),
      report: { dryRun: true },
    });
    expect(run.report?.restored).toBeUndefined();
    expect(await harness().made.run(['restore', '--dry-run'])).toMatchObject({ exitCode: 14 });
    await expectUnchanged();
  });
});

test('a restore on a terminal backs up first, and names exactly the standbys that keep the old mounts', async () => {
  await using three = await OpenBaoServer.start({ nodes: 3 });
  const harness = await ExecutorHarness.on(three, minio());
  const token = await three.adminToken();
  await three.setSecret('greeting', 'backed up');
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  await three.request('DELETE', 'sys/mounts/secret');

  const { exitCode, stdout, report } = await harness.run(['restore'], { token, typed: ['restore\n'] });
  expect(exitCode).toBe(0);
  const stale: string[] = [];
  for (const address of three.addresses) {
    const { status } = await send(`${address}/v1/secret/greeting`, { headers: { 'x-vault-token': token } });
    if (status === 404) stale.push(address);
  }
  const [saved] = (await harness.objects()).filter(({ key }) => key.includes('pre-restore'));
  expect(report?.restored).toMatchObject({ standbysToRestart: stale, preRestoreBackup: saved?.key });
  expect(stdout).toContain(`to undo: backup-executor restore ${shortId(saved?.key ?? '')}`);
  expect(/to undo: .*/.exec(stdout)?.[0]).toContain(`--address=${three.addresses.join()}`);
  expect(stdout.includes('unsealed and up to date')).toBe(stale.length === 0);
  expect(stdout.includes('Restart these standbys')).toBe(stale.length > 0);
  // Its pre-restore backup shows the cluster's own servers.
  expect(stdout).toContain('- Run the scheduled backup now');
  expect(stdout).not.toContain('If this was a test');
});

describe('SIZE-2: a server whose http_read_timeout is too short for the upload', () => {
  const hurried = shared(() => OpenBaoServer.start({ listener: { http_read_timeout: '2s' } }));

  test.each([
    ['by far is refused before the upload', 8, /limits an upload to 2\.0 s\nNothing was sent/],
    ['by a little ends the upload', 3, /The upload took longer than the listener allows/],
  ])('%s, and keeps its data', async (_how, seconds, cause) => {
    const harness = await ExecutorHarness.on(hurried(), minio());
    await hurried().fill(2_000_000);
    await hurried().setSecret('greeting', 'backed up');
    const { bytes = 0 } = (await harness.run(['backup'])).report?.backup ?? {};
    await hurried().setSecret('greeting', 'later');
    await using line = await FaultProxy.start(minio().address);
    line.inject({
      when: ({ method, path }) => method === 'GET' && path.endsWith('.snap'),
      response: throttle(bytes / seconds),
    });

    const token = await hurried().adminToken();
    const { exitCode, stderr } = await harness.run(['restore'], { token, target: { endpoint: line.address } });

    expect({ exitCode, stderr }).toEqual({ exitCode: 41, stderr: expect.stringMatching(cause) });
    expect(stderr).toContain('set http_read_timeout = "60m"');
    expect(await hurried().secret('greeting')).toBe('later');
  });
});
