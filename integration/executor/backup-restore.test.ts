import { describe, expect, test } from '@jest/globals';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { Folder } from '../servers/folder.ts';
import { LocalServer } from '../servers/local-server.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start({ tls: true }));

describe.each([
  ['MinIO', () => MinioServer.start({ tls: true })],
  ['fake-gcs-server', () => FakeGcsServer.start()],
  ['Azurite', () => AzuriteServer.start({ tls: true })],
  ['a folder', () => Folder.start()],
])('a backup in %s', (_name, start) => {
  const store = shared<Awaited<ReturnType<typeof start>>>(start);

  test('RST-1: gives a fresh server the secrets of its day, and not those written later', async () => {
    const harness = await ExecutorHarness.on(openbao(), store());
    await openbao().setSecret('greeting', 'as it was');
    const backup = await harness.run(['backup']);
    expect(backup).toMatchObject({ exitCode: 0, report: { ok: true, inventory: { count: 1 } } });
    await openbao().setSecret('greeting', 'later');

    await using fresh = await OpenBaoServer.start({ tls: true, sealKey: openbao().sealKey });
    const restore = await harness.with(fresh).run(['restore', 'latest'], { token: await fresh.adminToken() });
    expect(restore).toMatchObject({ exitCode: 0, report: { ok: true } });
    expect(await fresh.secret('greeting')).toBe('as it was');
    expect(await openbao().secret('greeting')).toBe('later');
  });

  test('is an object and its manifest, which verify checks again', async () => {
    const harness = await ExecutorHarness.on(openbao(), store());
    const { report } = await harness.run(['backup']);
    const { key, bytes, sha256 } = report?.backup as { key: string; bytes: number; sha256: string };
    const objects = await harness.objects();
    expect(objects.map((object) => object.key)).toEqual([key, `${key}.json`]);
    expect(objects[0]?.bytes).toBe(bytes);
    const verify = await harness.run(['verify']);
    expect(verify.report).toMatchObject({ ok: true, verified: { key, bytes, sha256 } });
  });
});

describe('the command line', () => {
  const folder = shared(() => Folder.start());

  test('NOT-1: only a scheduled run reports success, any run its failure, and no URL changes an exit code or is shown', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const paths: unknown[] = [];
    await using receiver = await LocalServer.start(({ url }, response) => {
      paths.push(url);
      response.writeHead(404).end(url);
    });
    const env = {
      BACKUP_SUCCESS_URL: `${receiver.address}/hunter22`,
      BACKUP_FAILURE_URL: `${receiver.address}/hunter22/fail`,
      BACKUP_VERBOSE: 'true',
    };
    const runs = [
      await harness.run(['backup'], { env }),
      await harness.run(['backup', '--kind=scheduled'], { env }),
      await harness.run(['backup'], { env, token: 'wrong' }),
      await harness.run(['backup', '--kind=scheduled', '--stall=soon'], { env }),
    ];
    expect(runs.map(({ exitCode }) => exitCode)).toEqual([0, 0, 13, 2]);
    expect(paths).toEqual(['/hunter22', '/hunter22/fail', '/hunter22/fail']);
    expect(runs[1]?.stderr).toMatch(/^debug: \[[\d.]+ s\] GET \S+\/v1\/\S+: 200 after [\d.]+ m?s$/m);
    expect(JSON.stringify(runs)).not.toContain('hunter22');
  });

  test('a quiet backup prints nothing, its ID verifies it, and only a terminal without NO_COLOR gets colour', async () => {
    const harness = await ExecutorHarness.on(openbao(), folder());
    const { report, ...quiet } = await harness.run(['backup', '-q']);
    expect(quiet).toMatchObject({ exitCode: 0, stdout: '', stderr: '' });
    const [header, row = ''] = (await harness.run(['list'])).stdout.split('\n');
    expect(header).toMatch(/^ID +FINISHED \(UTC\) +KIND/);
    const verify = ['verify', row.slice(0, 8)];
    const { stdout } = await harness.run([...verify, '-o', 'json']);
    expect(JSON.parse(stdout)).toMatchObject({ verified: { key: report?.backup?.key } });
    const onTerminal = async (env: Record<string, string>): Promise<string> =>
      (await harness.run(verify, { typed: [], env: { TERM: 'xterm-256color', ...env } })).stdout;
    expect(await onTerminal({})).toContain('\x1b[32mVerified:');
    expect(await onTerminal({ NO_COLOR: '1' })).toContain('Verified: ');
  });
});
