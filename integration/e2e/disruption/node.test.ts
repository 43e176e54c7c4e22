import { beforeAll, expect, test } from '@jest/globals';
import { KubeEvent, Pod } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { killProgram, nodeOf, onNode } from '../harness/node.ts';
import { CONTROLLER, operatorSpace } from '../harness/release.ts';
import { SlowBackups } from '../harness/slow-backups.ts';

const space = shared(() => TestNamespace.create('node'));
const backups = shared(() => SlowBackups.of(space(), 'prod', 1));

beforeAll(() => backups().fill());

test('a run during which the operator is killed counts once', async () => {
  await backups().begin('unwatched');
  await using operator = await operatorSpace();
  const [pod] = await operator.client.list(Pod, { namespace: operator.name, ...CONTROLLER });
  if (pod === undefined) throw new Error('the operator has no pod');
  await killProgram(pod);

  expect(await endOf(space(), 'unwatched')).toMatchObject({ succeeded: true });
  expect(await backups().agreed()).toMatchObject({ count: 1, consecutiveFailures: 0 });
  const events = await space().client.list(KubeEvent, { namespace: space().name });
  const recorded = events.filter(({ note }) => note?.startsWith('unwatched: '));
  expect(recorded).toMatchObject([{ reason: 'BackupSucceeded' }]);
  expect(recorded[0]).not.toHaveProperty('series');
});

test('a run continues while the kubelet of its node restarts', async () => {
  const pod = await backups().begin('unattended');
  await onNode(nodeOf(pod), 'systemctl', 'restart', 'kubelet');
  expect(await endOf(space(), 'unattended')).toMatchObject({ succeeded: true });
  expect(await backups().agreed()).toMatchObject({ count: 2, consecutiveFailures: 0 });
  expect(await backups().make('afterwards')).toMatchObject({ succeeded: true });
  expect(await backups().agreed()).toMatchObject({ count: 2, consecutiveFailures: 0 });
});
