import { beforeAll, describe, expect, test } from '@jest/globals';
import { throttle } from '../faults/body-faults.ts';
import { FaultProxy, type SeenRequest } from '../faults/proxy.ts';
import { Clients } from '../openbao/clients.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorHarness } from './harness.ts';

const cluster = shared(() => OpenBaoServer.start({ nodes: 3 }));
const minio = shared(() => MinioServer.start());
/** More than the executor and all sockets on the way buffer, so that the slow store is felt by the server. */
const SNAPSHOT_BYTES = 90_000_000;
const isPart = ({ method, query }: SeenRequest): boolean => method === 'PUT' && query.has('partNumber');

/**
 * The addresses of all nodes, last the standby that a leader gives the lead to: the first in the order of joining. The
 * executor reads from the last one where standbys serve snapshots, so this is the one that it could delay.
 */
async function addresses(): Promise<string[]> {
  const leader = await cluster().leader();
  const next = (await cluster().peers()).find(({ node_id: name }) => name !== leader.name)?.node_id;
  const nodes = cluster().nodes.toSorted((a, b) => Number(a.name === next) - Number(b.name === next));
  return nodes.map(({ address }) => address);
}

describe('while a backup goes to a store that takes 400 kB/s', () => {
  beforeAll(() => cluster().fill(SNAPSHOT_BYTES));

  test.each([
    ['steps down', () => cluster().stepDown()],
    ['is stopped', async () => (await cluster().leader()).stop()],
  ])(
    'and the leader %s, clients wait for seconds only, and the backup is made with the next leader',
    async (_what, disturb) => {
      const harness = await ExecutorHarness.on(cluster(), minio());
      await using clients = new Clients(cluster(), await cluster().adminToken());
      await until('clients are served', () => Promise.resolve(clients.successes > 0));
      await using proxy = await FaultProxy.start(minio().address);
      let isSlow = true;
      proxy.inject({ when: (request) => isSlow && isPart(request), request: throttle(400_000) });
      const running = await harness.start(['backup'], {
        addresses: await addresses(),
        target: { endpoint: proxy.address },
        env: { BACKUP_HEALTH_SILENCE: '3s' },
      });
      await until('all parts that fit are on their way', () =>
        Promise.resolve(proxy.requests.filter(isPart).length >= 3),
      );

      isSlow = false;
      const disturbed = disturb();
      const { stderr, ...run } = await running.ended;
      expect(run).toMatchObject({ exitCode: 0, report: { inventory: { count: 1 } } });
      expect(stderr).toContain('aborted so that another member can become leader');
      await disturbed;
      expect(clients.longestStandstill).toBeLessThan(10_000);
      expect(await harness.objects()).toHaveLength(2);
    },
  );
});
