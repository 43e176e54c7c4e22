import { beforeAll, expect, test } from '@jest/globals';
import { stallAfter, throttle } from '../faults/body-faults.ts';
import { FaultProxy, type SeenRequest } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());
const isPart = ({ method, query }: SeenRequest): boolean => method === 'PUT' && query.has('partNumber');
/** The defaults at a fifth, so that a part takes longer than `--stall` on a line that this test has time for. */
const env = { BACKUP_STALL: '6s', BACKUP_STORE_TIMEOUT: '3s' };

// More than the executor buffers, so that reading has to wait for the store.
beforeAll(() => openbao().fill(60_000_000));

test('a line on which one part takes longer than --stall carries a backup', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await using proxy = await FaultProxy.start(minio().address);
  proxy.inject({ when: isPart, request: throttle(900_000), times: 3 });
  const run = await harness.run(['backup'], { target: { endpoint: proxy.address }, env });
  expect(run).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(/^(progress: .*\n)*$/) });
  expect(run.report?.backup?.leaderSeconds).toBeGreaterThan(6);
  expect(run.report?.waited?.storeSeconds).toBeGreaterThan(6);
});

test('a backup from a slow server shows the time that is left, and says whom it has waited for', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await using proxy = await FaultProxy.start(openbao().addresses[0] ?? '');
  proxy.inject({ when: ({ path }) => path.endsWith('/raft/snapshot'), response: throttle(4_000_000) });
  const { report, stderr } = await harness.run(['backup'], { env: { BAO_ADDR: proxy.address } });
  expect(report?.waited?.serverSeconds).toBeGreaterThan(6);
  expect(report?.waited?.storeSeconds).toBeLessThan(report?.waited?.serverSeconds ?? 0);
  expect(stderr).toMatch(/^progress: \d+% {2}\S+ MB of \d\d\.\d MB .* about \d+ s left$/m);
});

test('a line that is dead ends the run after --stall, although each new try fills the buffers again', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await using proxy = await FaultProxy.start(minio().address);
  proxy.inject({ when: isPart, request: stallAfter(100_000) });
  expect(await harness.run(['backup'], { target: { endpoint: proxy.address }, env })).toMatchObject({
    exitCode: 16,
    stderr: expect.stringContaining('the store accepted no data'),
  });
  expect(await harness.objects()).toEqual([]);
});
