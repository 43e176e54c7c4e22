import { afterEach, expect, jest, test } from '@jest/globals';
import type { KubeClient } from '../../kube/client.ts';
import type { Job } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { untilRuns } from './wait-for-job.ts';

afterEach(() => void jest.restoreAllMocks());

const COMPONENT = 'app.kubernetes.io/component';
const jobOf = (name: string, component: string): Stored<Job> =>
  ({ metadata: { name, namespace: 'a', uid: name, labels: { [COMPONENT]: component } } }) as never;

function podOf(job: string, spec: object, metadata = {}, phase = 'Pending'): object {
  const labels = {
    [COMPONENT]: 'rehearsal',
    'batch.kubernetes.io/job-name': job,
    'batch.kubernetes.io/controller-uid': job,
  };
  const conditions = [{ type: 'PodScheduled', status: 'False', message: 'no node fits' }];
  return {
    metadata: { name: `${job}-x`, uid: `${job}-x`, namespace: 'a', labels, ...metadata },
    spec,
    status: { phase, conditions },
  };
}

/** What a wait with a timeout of two minutes reports after ten, beside a pod of the Job "other". */
async function waitBehind(component: string, metadata = {}, phase = 'Running'): Promise<string> {
  const [own, other] = [jobOf('own', 'by-hand'), jobOf('other', component)];
  const pods = [podOf('own', {}), podOf('other', { nodeName: 'node-2' }, metadata, phase)];
  const client = {
    get: (_kind: unknown, { name }: { name: string }) => Promise.resolve(name === 'own' ? own : other),
    list(_kind: unknown, { labels = '' }: { labels?: string }) {
      jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 600_000);
      return Promise.resolve(labels.includes('job-name') ? pods.slice(0, 1) : pods);
    },
  };
  const stop = new AbortController();
  const wait = {
    log: (line: string) => stop.abort(new Error(line)),
    signal: stop.signal,
    startTimeout: 120_000,
  };
  const access = { client: client as unknown as KubeClient, typed: ['--context=east'] };
  return untilRuns(access, own, wait).catch((error: unknown) => (error as Error).message);
}

test('names the Job that another recover left behind, and the command that deletes it', async () => {
  expect(await waitBehind('by-hand')).toMatch(
    /cannot start: .*another recover.*: kubectl delete job other --context=east$/,
  );
});

test('keeps waiting behind a running rehearsal', async () => {
  expect(await waitBehind('rehearsal')).toMatch(
    /^Job own: waits: .*rehearsal other .*: kubectl delete job other /,
  );
});

test('names the pod on a lost node, which deleting its Job would not remove', async () => {
  expect(await waitBehind('rehearsal', { deletionTimestamp: '2020-01-01T00:00:00Z' })).toMatch(
    /cannot start: .*node-2.*: kubectl delete pod other-x --force --context=east$/,
  );
});

test('does not blame a pod that has ended', async () => {
  expect(await waitBehind('by-hand', {}, 'Succeeded')).toBe('the pod of own cannot start: no node fits');
});
