import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { untilCondition } from '../harness/managed.ts';
import { succeeds } from '../harness/terminal.ts';
import { Scene, secondsSince, TEST_TIMEOUT_MS } from './scene.ts';

const scene = shared(() => Scene.start('drain'));

const drain = (node: string, timeout = '180s') =>
  scene().terminal.type(`kubectl drain ${node} --ignore-daemonsets --delete-emptydir-data --timeout=${timeout}`);

test('members are in three zones, so ProductionReady finds no majority', async () => {
  const { message } = await untilCondition(scene().space, 'bao', {
    type: 'ProductionReady',
    status: 'False',
  });
  expect(message).not.toContain('majority');
});

test(
  'NODE-1, NODE-3: each node is drained in turn, as quickly as Kubernetes allows',
  async () => {
    const { space } = scene();
    // The leader's node is last, so that at least one drain meets the leader.
    const members = (await scene().members()).toReversed();
    const began = Date.now();
    let status = '';
    for (const { node, pod } of members) {
      expect(await drain(node)).toEqual(succeeds('drained'));
      status = await scene().untilStatus(new RegExp(`${pod}: not ready, Unschedulable`));
      await space.kubectl('uncordon', node);
    }
    await scene().untilHealthy();
    const facts = { status, secondsForAll: secondsSince(began) };
    expect(await scene().measure('each node is drained', began, facts)).toMatchObject({ lost: [] });
    expect(status).not.toContain('delete pvc');
  },
  TEST_TIMEOUT_MS,
);

test(
  'NODE-3: a drain waits while another member is down',
  async () => {
    const { workers, space } = scene();
    const leader = await scene().leader('with the operator');
    const [, down = leader] = await scene().members();
    const died = Date.now();
    await workers.switchOff(down.node);
    const status = await scene().untilStatus(new RegExp(`${down.pod}: node \\S+ does not respond`));
    const { code, output } = await drain(leader.node, '20s');
    expect([code, output]).toEqual([1, expect.stringContaining("would violate the pod's disruption budget")]);
    expect(await scene().measure('a drain while a member is down', died, { status })).toMatchObject({
      lost: [],
    });

    await workers.switchOn(down.node);
    expect(await drain(leader.node)).toEqual(succeeds('drained'));
    await space.kubectl('uncordon', leader.node);
    await scene().untilHealthy();
    expect(await scene().measure('that drain continues', died)).toMatchObject({ lost: [] });
  },
  TEST_TIMEOUT_MS,
);
