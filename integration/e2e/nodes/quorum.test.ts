import { expect, test } from '@jest/globals';
import { PersistentVolume, PersistentVolumeClaim } from '../../../src/kube/kinds.ts';
import { volumeOf } from '../../../src/model/names.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { untilCondition } from '../harness/managed.ts';
import { onNode } from '../harness/node.ts';
import { succeeds } from '../harness/terminal.ts';
import { type Placed, Scene, secondsSince, TEST_TIMEOUT_MS } from './scene.ts';

const scene = shared(() => Scene.start('two-nodes'));

const claimOf = ({ pod }: Placed) =>
  scene().space.client.get(PersistentVolumeClaim, { namespace: scene().space.name, name: volumeOf(pod) });
const diskOf = async (member: Placed) => (await claimOf(member))?.spec?.volumeName ?? '';

/** Switches off the leader's node and another one, and resolves when `status` advises a rescue. */
async function loseTwo() {
  await scene().leader('apart from the operator');
  const operators = await scene().operatorNodes();
  const lost = (await scene().members()).filter(({ node }) => !operators.includes(node));
  const nodes = lost.map(({ node }) => node);
  const disks = await Promise.all(lost.map(diskOf));
  const died = Date.now();
  await scene().workers.switchOff(...nodes);
  const status = await scene().untilStatus(/the quorum is lost.* kubectl openbao rescue/);
  const command = `kubectl openbao rescue --lost=${lost.map(({ pod }) => pod).join()}`;
  return { lost, nodes, disks, died, command, facts: { status, secondsUntilReported: secondsSince(died) } };
}

test(
  'NODE-4: a node returns while rescue asks: nothing is changed, and the cluster recovers by itself',
  async () => {
    const { workers, terminal, writer } = scene();
    const { lost, nodes, disks, died, command, facts } = await loseTwo();
    const returnThenConfirm = async () => {
      await workers.switchOn(...nodes.slice(0, 1));
      await writer.untilSteady();
      return 'yes';
    };
    const refused = await terminal.type(command, { replies: [[/Type yes\b/, returnThenConfirm]] });
    expect(refused).toEqual({ code: 2, output: expect.stringContaining('the cluster has a quorum') });
    expect(await Promise.all(lost.map(diskOf))).toEqual(disks);
    expect(await scene().measure('two nodes die, and one returns', died, facts)).toMatchObject({ lost: [] });
    await workers.switchOn(...nodes);
    await scene().untilHealthy();
  },
  TEST_TIMEOUT_MS,
);

test(
  'NODE-4: two nodes are lost, the survivor is rescued, and the nodes return without their old members',
  async () => {
    const { workers, terminal, space } = scene();
    const { lost, nodes, disks, died, command, facts } = await loseTwo();
    const asked = Date.now();
    const rescued = await terminal.type(command, { replies: [[/Type yes\b/, 'yes']] });
    expect(rescued).toEqual(succeeds('bao is Ready'));
    const more = { ...facts, secondsOfRescue: secondsSince(asked), rescue: rescued.output };
    const experience = await scene().measure('two nodes are lost, and rescued', died, more);
    // Two members may have acknowledged what was still on its way to the third.
    expect(experience.lost.filter(({ answered }) => answered < died - 1_000)).toEqual([]);
    expect(await terminal.type('kubectl openbao backup --wait')).toEqual(succeeds());
    const production = () => untilCondition(space, 'bao', { type: 'ProductionReady', status: 'False' });
    expect((await production()).message).toMatch(/node \S+ has the majority \(bao-0, bao-1, bao-2\)/);

    const booted = Date.now();
    await workers.switchOn(...nodes);
    await space.kubectl('wait', '--for=condition=Ready', 'node', '--all', '--timeout=300s');
    for (const [index, node] of nodes.entries()) {
      expect(await onNode(node, 'ps', '-e', '-o', 'comm')).not.toMatch(/^bao$/m);
      const { spec } = (await space.client.get(PersistentVolume, { name: disks[index] ?? '' })) ?? {};
      expect(await onNode(node, 'ls', spec?.hostPath?.path ?? '')).toContain('vault.db');
    }
    // As the manual says under "Where members run".
    for (const member of lost) {
      const crowded = await diskOf(member);
      await space.kubectl('delete', 'pvc', volumeOf(member.pod), '--wait=false');
      await until(`${member.pod} has a new disk`, async () => ![crowded, ''].includes(await diskOf(member)), 300_000);
      await scene().untilHealthy();
    }
    const back = { secondsUntilSpread: secondsSince(booted) };
    expect((await scene().measure('those nodes return', booted, back)).lost).toEqual(experience.lost);
    expect((await production()).message).not.toContain('majority');
    await space.kubectl('delete', 'persistentvolume', ...disks);
  },
  TEST_TIMEOUT_MS,
);
