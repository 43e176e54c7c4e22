import { beforeAll, expect, test } from '@jest/globals';
import { sleep } from '../../src/base/time.ts';
import { DEFAULT_SNAPSHOT_LIMITS, readSnapshot } from '../../src/openbao/snapshot.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { lead, testTimeout } from './access.ts';
import { Clients } from './clients.ts';

const cluster = shared(() => OpenBaoServer.start({ nodes: 3 }));
/** More than the buffers between server and reader take: at the reader's rate it lasts well over a minute. */
const SNAPSHOT_BYTES = 40_000_000;
/**
 * So slow that one chunk outlasts the silence after which the reader aborts. OpenBao 2.6 closes its connections when it
 * is stopped, and a faster reader may reach that end first.
 */
const BYTES_PER_MILLISECOND = 110;

beforeAll(() => cluster().fill(SNAPSHOT_BYTES));

test.each([
  ['steps down', () => cluster().stepDown()],
  ['is stopped', async () => (await cluster().leader()).stop()],
])(
  'a slow reader aborts when the server %s, so that clients are served again within seconds',
  async (_what, disturb) => {
    using active = await lead(cluster());
    await using clients = new Clients(cluster(), active.token);
    await until('clients are served', () => Promise.resolve(clients.successes > 0));

    const snapshot = await readSnapshot(active.leader, active.token, DEFAULT_SNAPSHOT_LIMITS, testTimeout());
    let disturbance: Promise<void> | undefined;
    const reading = (async () => {
      for await (const chunk of snapshot.chunks) {
        await sleep(chunk.length / BYTES_PER_MILLISECOND);
        disturbance ??= disturb();
      }
    })();
    await expect(reading).rejects.toMatchObject({
      code: 'no-leader',
      message: expect.stringMatching(/aborted so that another member can become leader/),
    });
    const letGo = clients.successes;
    await until('clients are served again', () => Promise.resolve(clients.successes > letGo + 1));
    await disturbance;
    expect(clients.longestStandstill).toBeLessThan(10_000);
  },
);
