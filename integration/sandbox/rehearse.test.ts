import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { ExecutorReport } from '../../src/api/report.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { CLUSTER, ExecutorHarness } from '../executor/harness.ts';
import { runExecutor, targetEnv } from '../executor/program.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorContainer, transitSealAt } from './executor-container.ts';

const folder = shared(() => Folder.start());
const container = shared(() => ExecutorContainer.start(folder().address));

/** Plugins that members may have beside their seal. A rehearsal has neither their folder nor their registry. */
const OTHER_PLUGINS = {
  plugin_directory: '/openbao/data/plugins',
  plugin_auto_download: true,
  plugin: [{ secret: { aws: { image: 'localhost:1/aws', version: 'v1', sha256sum: 'a'.repeat(64) } } }],
};

/** Overwrites ten bytes near the end of the latest backup, and returns the keys of all backups. */
async function damageLatest({ bucket }: ExecutorHarness): Promise<string[]> {
  const keys = (await readdir(bucket, { recursive: true })).filter((key) => key.endsWith('.snap')).sort();
  const file = join(bucket, keys.at(-1) ?? '');
  const bytes = await readFile(file);
  await writeFile(file, bytes.fill(7, bytes.length - 110, bytes.length - 100));
  return keys;
}

/** Rehearses the latest backup of a cluster with a seal, and returns the report. */
async function rehearse(harness: ExecutorHarness, seal: object | undefined, ...args: string[]) {
  const file = join(folder().address, 'seal.json');
  await writeFile(file, JSON.stringify({ seal: [seal], ...OTHER_PLUGINS }));
  const given = seal === undefined ? [] : [`--seal-file=${file}`];
  const report = join(folder().address, 'report.json');
  const { exitCode } = await container().execute(
    ['rehearse', '--server-binary=/openbao/bao', `--report-file=${report}`, ...given, ...args],
    { ...targetEnv(folder().target(harness.bucket)), BACKUP_CLUSTER: CLUSTER },
  );
  const { rehearsal, failure, inventory } = JSON.parse(await readFile(report, 'utf8')) as ExecutorReport;
  await rm(report);
  return { exitCode, rehearsal, failure, inventory };
}

test('a static seal opens the sandbox, in which a known secret is read; a damaged backup is skipped', async () => {
  const audit = [{ type: 'file', path: 'main', options: { file_path: '/tmp/audit.log' } }];
  await using openbao = await OpenBaoServer.start({ config: { audit } });
  const harness = await ExecutorHarness.on(openbao, folder());
  await openbao.setSecret('canary', 'sings');
  const seal = { static: { current_key_id: 'test-key', current_key: openbao.sealKey } };
  await openbao.write('sys/namespaces/team', {});
  await openbao.write('team/sys/mounts/kv', { type: 'kv' });
  await openbao.write('team/kv/a', { value: 'a' });
  await openbao.write('sys/namespaces/api-lock/lock/team', {});
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  const secret = '--secret=secret/canary';
  const whole = await rehearse(harness, seal, secret);
  expect(whole).toMatchObject({ exitCode: 0, rehearsal: { level: 4, mounts: expect.any(Number) } });
  expect(whole).toMatchObject({
    inventory: { count: 1 },
    rehearsal: { program: expect.stringMatching(/^OpenBao 2\./) },
  });
  expect(whole.rehearsal?.auditDevices).toEqual([
    { path: 'main', type: 'file', file: '/tmp/audit.log', digest: expect.any(String) },
  ]);
  expect(whole.rehearsal?.notTried).toEqual([
    'audit devices: main/ (/tmp/audit.log)',
    'sealed or locked namespaces: team/',
  ]);

  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  const withOlder = await rehearse(harness, seal, secret);
  const [older, newer] = await damageLatest(harness);
  expect(withOlder).toMatchObject({
    exitCode: 0,
    rehearsal: { key: newer, older: { key: older, result: 'verified' } },
  });
  expect(await rehearse(harness, seal, secret)).toMatchObject({
    exitCode: 17,
    failure: {
      code: 'snapshot-unproven',
      message: expect.stringContaining(`${shortId(older ?? '')} reached level 4`),
    },
    rehearsal: { level: 4, key: older, damaged: [newer] },
  });

  const other = { static: { current_key_id: 'other-key', current_key: '7'.repeat(64) } };
  expect(await rehearse(harness, other, older ?? '')).toMatchObject({
    exitCode: 44,
    failure: {
      code: 'rehearsal-failed',
      message: expect.stringContaining('unknown key id'),
      hint: 'The backup needs seal key test-key.',
    },
    rehearsal: { level: 2 },
  });
});

test('REH-8: a seal that needs a network opens the sandbox, and a lost key is distinguished from a damaged backup', async () => {
  await using keeper = await OpenBaoServer.start();
  const seal = await transitSealAt(keeper);
  await using openbao = await OpenBaoServer.start({ config: { seal } });
  const harness = await ExecutorHarness.on(openbao, folder());
  await openbao.setSecret('canary', 'sings');
  await openbao.write('sys/rotate', {});
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  const opened = await rehearse(harness, seal, '--secret=secret/canary');
  expect(opened).toMatchObject({ exitCode: 0, rehearsal: { level: 4 } });
  expect(await rehearse(harness, undefined, '--secret=secret/canary')).toMatchObject({
    exitCode: 2,
    failure: { message: expect.stringContaining('--seal-file is missing') },
  });
  const inJob = join(folder().address, 'job.yaml');
  await writeFile(inJob, 'job-name: bao-rehearsal-1\n');
  expect(await rehearse(harness, undefined, '--secret=secret/canary', `--config=${inJob}`)).toMatchObject({
    exitCode: 0,
    rehearsal: { level: 2, why: expect.stringMatching(/transit seal.*secret\/canary was not looked for/) },
  });

  const failed = (message: RegExp) => ({ code: 'rehearsal-failed', message: expect.stringMatching(message) });
  await keeper.write('transit/keys/other', {});
  expect(await rehearse(harness, { transit: { ...seal.transit, key_name: 'other' } })).toMatchObject({
    exitCode: 44,
    failure: failed(/transit seal did not unseal the backup.*message authentication failed/),
    rehearsal: { level: 2 },
  });

  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  const [older, newer] = await damageLatest(harness);
  expect(await rehearse(harness, { transit: { ...seal.transit, token: 'revoked' } })).toMatchObject({
    failure: { code: 'snapshot-unproven' },
    rehearsal: { level: 2, key: older, damaged: [newer], why: expect.stringContaining('permission denied') },
  });
});

test('a sandbox does not outlive an executor that is killed', async () => {
  await using openbao = await OpenBaoServer.start();
  const harness = await ExecutorHarness.on(openbao, folder());
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  const env = { ...targetEnv(folder().target(harness.bucket)), BACKUP_CLUSTER: CLUSTER };
  const rehearsal = container().execute(['rehearse', '--server-binary=/openbao/bao'], env);
  // The parents of servers that run, and are no zombies.
  const parents = async (): Promise<string> =>
    (
      await container().run(['sh', '-c', "sed -n 's/.* (bao) [^Z] \\([0-9]*\\).*/\\1/p' /proc/*/stat 2>/dev/null"])
    ).output.trim();
  const executor = await until('the sandbox runs', async () => (await parents()) || undefined);
  const folders = async (): Promise<string> =>
    (await container().run(['sh', '-c', 'ls -d /tmp/copy-* 2>/dev/null'])).output;
  await container().run(['sh', '-c', `kill -9 ${executor}`]);
  expect(await rehearsal).toMatchObject({ exitCode: 137 });
  await until('the sandbox has ended', async () => (await parents()) === '');
  expect(await folders()).toContain('copy-');
  // The next run sweeps the folder, and reports why its own program cannot be run.
  expect(await container().execute(['rehearse', '--server-binary=/etc/passwd'], env)).toMatchObject({
    exitCode: 44,
    output: expect.stringMatching(/setpriv: failed to execute \/etc\/passwd: Permission denied[^]*noexec/),
  });
  expect(await folders()).toBe('');
  const empty = await container().execute(['rehearse', '--server-binary=/openbao/bao', '--output=json'], {
    ...env,
    BACKUP_CLUSTER: 'other',
  });
  expect(empty).toMatchObject({ exitCode: 25, output: expect.stringMatching(/"inventory": {\s+"count": 0/) });
});

test('REH-7: a network from which the store can be reached is not isolated', async () => {
  await using store = await MinioServer.start();
  const target = store.target(await store.newBucket());
  const check = (endpoint = target.endpoint ?? '') =>
    runExecutor({
      args: ['check-isolation'],
      files: store.credentials,
      env: { ...targetEnv({ ...target, endpoint }), BACKUP_CREDENTIALS_DIR: '{folder}' },
    });
  expect(await check()).toMatchObject({ exitCode: 45 });
  expect(await check('http://127.0.0.1:1')).toMatchObject({ exitCode: 0 });
});
