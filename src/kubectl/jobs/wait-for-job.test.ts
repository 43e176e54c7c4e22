import { afterEach, expect, jest, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import type { Given } from '../../../simulation/kubernetes/api-server.ts';
import type { Words } from '../../base/words.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import { untilRuns, untilTurnOf } from './wait-for-job.ts';

afterEach(() => void jest.restoreAllMocks());

const COMPONENT = 'app.kubernetes.io/component';
const SANDBOX = { 'app.kubernetes.io/instance': 'bao', [COMPONENT]: 'rehearsal' };
const jobOf = (name: string, component: string): Given => ({
  metadata: { name, uid: name, labels: { [COMPONENT]: component } },
  spec: { template: { metadata: { labels: SANDBOX } } },
});

function podOf(job: string, spec: object, metadata = {}, phase = 'Pending'): Given {
  const labels = {
    ...SANDBOX,
    'batch.kubernetes.io/job-name': job,
    'batch.kubernetes.io/controller-uid': job,
  };
  const conditions = [{ type: 'PodScheduled', status: 'False', message: 'no node fits' }];
  return {
    metadata: { name: `${job}-x`, uid: `${job}-x`, labels, ...metadata },
    spec,
    status: { phase, conditions },
  };
}

/** What a wait with a timeout of two minutes reports after ten, beside a pod of the Job "other". */
async function waitBehind(component: string, metadata = {}, phase = 'Running'): Promise<string> {
  const kube = new ApiFixture();
  const own = kube.put(Job, jobOf('own', 'by-hand'));
  kube.put(Job, jobOf('other', component));
  kube.put(Pod, podOf('own', {}));
  kube.put(Pod, podOf('other', { nodeName: 'node-2' }, metadata, phase));
  kube.beforeRequest = ({ verb }) => {
    if (verb === 'list') jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 600_000);
  };
  const stop = new AbortController();
  const wait = {
    log: (line: Words) => stop.abort(new Error(String(line))),
    signal: stop.signal,
    startTimeout: 120_000,
  };
  const access = { client: kube.client, typed: ['--context=east'] };
  return untilTurnOf(access, own, wait)
    .then(() => untilRuns(access, own, wait))
    .catch((error: unknown) => (error as Error).message);
}

test('names the Job that another recover left behind, and the command that deletes it', async () => {
  expect(await waitBehind('by-hand')).toMatch(
    /cannot start: .*another recover.*: kubectl delete job other --context=east$/,
  );
});

test('keeps waiting behind a running rehearsal', async () => {
  expect(await waitBehind('rehearsal')).toMatch(/^Job own: waits: .*rehearsal other .*: kubectl delete job other /);
});

test('names the pod on a lost node, which deleting its Job would not remove', async () => {
  expect(await waitBehind('rehearsal', { deletionTimestamp: '2020-01-01T00:00:00Z' })).toMatch(
    /cannot start: .*node-2.*: kubectl delete pod other-x --force --context=east$/,
  );
});

test('does not blame a pod that has ended', async () => {
  expect(await waitBehind('by-hand', {}, 'Succeeded')).toBe('the pod of own cannot start: no node fits');
});
