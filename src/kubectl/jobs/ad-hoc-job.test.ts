import { expect, test } from '@jest/globals';
import type { KubeClient } from '../../kube/client.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { withJob } from './ad-hoc-job.ts';

const TAKEN = 'bao-recover-1218093000';

/** Runs a Job whose first name is refused. */
async function runRefused(reason: string): Promise<{ used: string; deleted: string[] }> {
  const deleted: string[] = [];
  const client = {
    create: (_kind: unknown, job: { metadata: { name: string } }) =>
      job.metadata.name === TAKEN
        ? Promise.reject(KubeFailure.refused('create Job', { reason }))
        : Promise.resolve(job),
    delete: (_kind: unknown, { name }: { name: string }) => Promise.resolve(deleted.push(name)),
  } as unknown as KubeClient;
  const manifest = { metadata: { name: TAKEN, namespace: 'a' } };
  const { signal } = new AbortController();
  const used = await withJob({ client }, manifest, signal, ({ metadata }) => Promise.resolve(metadata.name));
  return { used, deleted };
}

test('a second command in the same second gets a Job of its own, and deletes only that', async () => {
  const { used, deleted } = await runRefused('AlreadyExists');
  expect(used).toMatch(/^bao-recover-[0-9a-f]{10}$/);
  expect(used).not.toBe(TAKEN);
  expect(deleted).toEqual([used]);
});

test('any other refusal of the Job is a failure', async () => {
  await expect(runRefused('Forbidden')).rejects.toMatchObject({ reason: 'Forbidden' });
});
