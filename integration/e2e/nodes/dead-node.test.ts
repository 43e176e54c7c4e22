import { expect, test } from '@jest/globals';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { untilCondition } from '../harness/managed.ts';
import { succeeds } from '../harness/terminal.ts';
import { Scene, secondsSince, TEST_TIMEOUT_MS } from './scene.ts';

const scene = shared(() => Scene.start('dead-node'));

test(
  "NODE-1, NODE-2: the leader's node dies: another member leads, a backup is made at once, " +
    'and the member returns with its node',
  async () => {
    const { workers, terminal } = scene();
    const { pod, node } = await scene().leader('apart from the operator');
    const died = Date.now();
    await workers.switchOff(node);
    const status = await scene().untilStatus(new RegExp(`needs attention.* ${pod}: node ${node} does not respond`));
    const secondsUntilReported = secondsSince(died);
    const asked = Date.now();
    const backup = await terminal.type('kubectl openbao backup --wait');
    const facts = { status, secondsUntilReported, secondsOfBackup: secondsSince(asked) };
    expect(await scene().measure("the leader's node dies", died, facts)).toMatchObject({ lost: [] });
    expect(backup).toEqual(succeeds());
    expect(backup.output).not.toContain('waits for');

    const booted = Date.now();
    await workers.switchOn(node);
    await scene().untilHealthy();
    const back = { secondsUntilHealthy: secondsSince(booted) };
    expect(await scene().measure('that node returns', booted, back)).toMatchObject({ lost: [] });
  },
  TEST_TIMEOUT_MS,
);

test(
  "NODE-1: the operator's node dies with the leader: the cluster serves, and the operator continues elsewhere",
  async () => {
    const { workers, space, terminal } = scene();
    const { pod, node } = await scene().leader('with the operator');
    const died = Date.now();
    await workers.switchOff(node);
    const status = await scene().untilStatus(/stale: the operator is down/);
    const hasMoved = async () => (await scene().operatorNodes()).some((other) => other !== node);
    await until('the operator runs elsewhere', hasMoved, 180_000);
    const { message } = await untilCondition(space, 'bao', { type: 'Ready', status: 'False' });
    const facts = { status, secondsWithoutOperator: secondsSince(died) };
    expect(await scene().measure("the operator's node dies", died, facts)).toMatchObject({ lost: [] });
    expect(message).toContain(`${pod}: node ${node} does not respond`);
    expect(await terminal.type('kubectl openbao backup --wait')).toEqual(succeeds());

    await workers.switchOn(node);
    await scene().untilHealthy();
    expect(await scene().writer.experienceSince(died)).toMatchObject({ lost: [] });
  },
  TEST_TIMEOUT_MS,
);
