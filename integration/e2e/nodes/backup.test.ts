import { expect, test } from '@jest/globals';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { nodeOf } from '../harness/node.ts';
import { Scene, secondsSince, TEST_TIMEOUT_MS } from './scene.ts';

const scene = shared(() => Scene.start('backup-node'));

test(
  'NODE-1, NODE-2: the node of a running backup dies: the run fails, and is repeated on another node',
  async () => {
    const { workers, backups, space } = scene();
    await backups.fill();
    // The leader is to survive, and to be left with a reader that never answers.
    const leader = await scene().leader('with the operator');
    await space.kubectl('cordon', leader.node);
    const node = nodeOf(await backups.beginScheduled());
    const died = Date.now();
    await workers.switchOff(node);
    await space.kubectl('uncordon', leader.node);

    const backupStatus = async () =>
      (await space.client.get(OpenBaoClusters, { namespace: space.name, name: 'bao' }))?.status?.backup;
    const failure = await until('the run has failed', async () => (await backupStatus())?.lastFailure, 600_000);
    const secondsUntilFailed = secondsSince(died);
    const status = await scene().untilStatus(new RegExp(`Terminating, node ${node} does not respond`));
    expect(failure.message).toContain(`node ${node} is not responding`);
    const isRepeated = async () => Date.parse((await backupStatus())?.lastSuccess?.time ?? '') > died;
    await until('the backup was repeated', isRepeated, 300_000);
    const facts = { status, secondsUntilFailed, secondsUntilRepeated: secondsSince(died) };
    expect(await scene().measure('the node of a backup dies', died, facts)).toMatchObject({ lost: [] });

    await workers.switchOn(node);
    await scene().untilHealthy();
    expect(await backupStatus()).toMatchObject({
      count: 2,
      consecutiveFailures: 0,
      lastSuccess: { kind: 'scheduled' },
    });
    expect(await scene().writer.experienceSince(died)).toMatchObject({ lost: [] });
  },
  TEST_TIMEOUT_MS,
);
