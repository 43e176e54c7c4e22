import { expect, test } from '@jest/globals';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

test('INIT-3: an empty start is a warning that names the folder, and what was not searched', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { backup: { target: { bucket: 'backups' } }, initFrom: { ifNone: 'Initialize' } });
  await kube.reconcile('bao');
  endJob(kube, 'bao-find', {
    unused: true,
    failure: { code: 'object-missing', exitCode: 1, message: 'none' },
  });
  await kube.reconcile('bao');
  expect(kube.events.filter(({ reason }) => reason === 'StartedEmpty')).toMatchObject([
    { type: 'Warning', note: expect.stringMatching(/team\/bao.*starts EMPTY.*namespace/) },
  ]);
});
