import { expect, test } from '@jest/globals';
import { sleep } from '../../src/base/time.ts';
import type { Peer } from '../../src/controller/model/openbao.ts';
import { stepToLead, stepToLeave, takeStep, type RaftStep } from '../../src/controller/openbao/raft.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { until } from '../servers/until.ts';
import { lead, testTimeout } from './access.ts';

/** Takes steps until there is none, as the operator does: one at a time, each with a new look at who leads. */
async function walk(
  server: OpenBaoServer,
  next: (peers: readonly Peer[]) => RaftStep | undefined,
): Promise<void> {
  const signal = testTimeout();
  for (;;) {
    using active = await lead(server);
    const { leader, token } = active;
    const step = await takeStep(
      (method, path, body) => leader.request(method, path, { token, body, signal }),
      next,
    );
    if (step === undefined) return;
    await sleep(200, signal);
  }
}

test('a member without a vote comes to lead, and the others leave', async () => {
  await using server = await OpenBaoServer.start({ nodes: 3 });
  await server.setSecret('kept', 'through all of this');
  await server.write('sys/storage/raft/demote', { server_id: 'node-2' });
  await until('node-2 has no vote', async () => !(await server.voters()).includes('node-2'));
  const [to, from] = [['node-2'], ['node-0', 'node-1']];
  await walk(server, (peers) => stepToLead(to, peers));
  expect((await server.leader()).name).toBe('node-2');
  await walk(server, (peers) => stepToLeave(from, to, peers));
  expect(await server.voters()).toEqual(to);
  expect(await server.secret('kept')).toBe('through all of this');
});
