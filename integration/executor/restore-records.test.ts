import { expect, test } from '@jest/globals';
import { shortId } from '../../src/archive/short-id.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());

test('after a rollback, latest is not restored until the next backup, and a test leaves no trace', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  const backUp = async (): Promise<string> => (await harness.run(['backup'])).report?.backup?.key ?? '';
  const restore = async (...args: string[]) =>
    harness.run(['restore', ...args], { token: await openbao().adminToken() });
  const good = await backUp();
  const bad = await backUp();
  await using spare = await OpenBaoServer.start({ sealKey: openbao().sealKey });
  const before = await harness.objects();
  const tested = await harness
    .with(spare)
    .run(['restore', good, '--test', '--skip-backup'], { token: await spare.adminToken() });
  expect([tested.exitCode, await harness.objects()]).toEqual([0, before]);

  const refusedLogin = await harness.run(['restore', good], { token: 's.wrong' });
  expect(refusedLogin.exitCode).not.toBe(0);
  expect(await restore('--dry-run')).toMatchObject({ exitCode: 0, report: { verified: { key: bad } } });

  expect((await restore(good, '--skip-backup')).stdout).toMatch(
    /own servers, run the scheduled.*Without a schedule: backup-executor backup/s,
  );
  const { exitCode, stderr } = await restore('latest');
  expect([exitCode, stderr]).toEqual([
    2,
    expect.stringMatching(`backup-executor restore ${shortId(bad)}[^]*backup-executor restore ${shortId(good)}`),
  ]);
  expect(await harness.run(['verify'])).toMatchObject({
    exitCode: 0,
    report: { verified: { key: bad, discarded: { restored: good } } },
  });

  const next = await backUp();
  expect(await restore('--dry-run')).toMatchObject({ exitCode: 0, report: { verified: { key: next } } });
});
