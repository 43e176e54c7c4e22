import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { Job } from '../../kube/kinds.ts';
import { withJob } from './ad-hoc-job.ts';

const TAKEN = 'bao-recover-1218093000';

/** Runs a Job of that name, and returns the name that it got. */
function run({ client, namespace }: ApiFixture): Promise<string> {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'backup', image: 'executor' }] } };
  const manifest = { metadata: { name: TAKEN, namespace }, spec: { template } };
  const { signal } = new AbortController();
  return withJob({ client }, manifest, signal, ({ metadata }) => Promise.resolve(metadata.name));
}

test('a second command in the same second gets a Job of its own, and deletes only that', async () => {
  const kube = new ApiFixture();
  kube.put(Job, { metadata: { name: TAKEN } });
  const used = await run(kube);
  expect(used).toMatch(/^bao-recover-[0-9a-f]{10}$/);
  expect(used).not.toBe(TAKEN);
  expect(kube.all()).toEqual([`Job team/${TAKEN}`]);
});

test('any other refusal of the Job is a failure', async () => {
  const kube = new ApiFixture();
  kube.forbid(Job, 'create');
  await expect(run(kube)).rejects.toMatchObject({ reason: 'Forbidden' });
});
