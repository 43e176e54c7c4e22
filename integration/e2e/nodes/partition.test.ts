import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { succeeds } from '../harness/terminal.ts';
import { Scene, secondsSince, TEST_TIMEOUT_MS } from './scene.ts';

const scene = shared(() => Scene.start('partition'));

test.each([
  ['all', 'from everything', 'node \\S+ does not respond'],
  ['raft', 'from the other members only', 'behind the leader'],
] as const)(
  'NODE-1: by dropping %s, the leader is cut off %s, and follows the new one afterwards',
  async (what, from, report) => {
    const { workers, terminal } = scene();
    const { pod, node } = await scene().leader('apart from the operator');
    const cut = Date.now();
    await workers.cutOff(node, what);
    await scene().writer.untilSteady();
    const status = await scene().untilStatus(new RegExp(`${pod}: ${report}`));
    expect(status).not.toContain('--force');
    const facts = { status, secondsUntilReported: secondsSince(cut) };
    expect(await scene().measure(`the leader is cut off ${from}`, cut, facts)).toMatchObject({ lost: [] });
    expect(await terminal.type('kubectl openbao backup --wait')).toEqual(succeeds());

    const healed = Date.now();
    await workers.reconnect(node);
    await scene().untilHealthy();
    const back = { secondsUntilHealthy: secondsSince(healed) };
    expect(await scene().measure('that partition ends', healed, back)).toMatchObject({ lost: [] });
    const leaders = await scene().space.kubectl('get', 'pods', '--selector=openbao-active=true', '--output=name');
    expect(leaders.split('\n')).toHaveLength(1);
  },
  TEST_TIMEOUT_MS,
);
