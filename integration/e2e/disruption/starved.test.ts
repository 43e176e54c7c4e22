import { expect, test } from '@jest/globals';
import { Pod, StatefulSet } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { applyCluster } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { whileStarved } from '../harness/node.ts';
import { CONTROLLER, operatorSpace } from '../harness/release.ts';
import { Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('starved'));
const terminal = shared(() => Terminal.withBao(space().name));

test('an operator without CPU time loses its lease, and works again without a restart', async () => {
  // The pods are unschedulable: only the objects matter here.
  const apply = (name: string) => applyCluster(space(), name, { nodeSelector: { nowhere: 'yes' } });
  await apply('before');
  await space().until(StatefulSet, 'before', 'exists', () => true);
  await using operator = await operatorSpace();
  const pods = () => operator.client.list(Pod, { namespace: operator.name, ...CONTROLLER });
  const runs = async () => (await pods()).map(({ status }) => status?.containerStatuses?.[0]?.containerID);
  const [pod] = await pods();
  const before = await runs();
  if (pod === undefined) throw new Error('the operator has no pod');
  const losses = async () => (await operator.kubectl('logs', pod.metadata.name)).split('stopped leading').length;
  const earlier = await losses();

  await whileStarved(pod, async () => {
    await apply('meanwhile');
    await until('it has lost the lease', async () => (await losses()) > earlier, 240_000);
    const isStale = async () => (await terminal().type('kubectl openbao status before')).output.includes('is down');
    await until('status says that it is stale', isStale, 120_000);
  });
  const freed = performance.now();
  await apply('after');
  await space().until(StatefulSet, 'after', 'exists', () => true);
  process.stderr.write(`It works ${Math.ceil((performance.now() - freed) / 1_000)} s after it has CPU time again\n`);
  await space().until(StatefulSet, 'meanwhile', 'exists', () => true);
  await operator.kubectl('wait', '--for=condition=Ready', `pod/${pod.metadata.name}`, '--timeout=60s');
  expect(await runs()).toEqual(before);
}, 600_000);
