import { OWN_VERSION } from '../../api/same-version.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import type { OperatorFixture } from './operator-fixture.ts';

/** Ends a Job with a report, as its pod does. */
export function endJob(kube: OperatorFixture, name: string, report: object | string): void {
  const job = kube.get(Job, name);
  const isWell = typeof report === 'string' || !('failure' in report);
  const condition = { type: isWell ? 'Complete' : 'Failed', status: 'True' };
  kube.put(Job, { ...job, metadata: { name, ...job?.metadata }, status: { conditions: [condition] } });
  const labels = { 'batch.kubernetes.io/controller-uid': kube.get(Job, name)?.metadata.uid ?? '' };
  const finishedAt = kube.operator.now().toISOString();
  const message = typeof report === 'string' ? report : JSON.stringify({ executorVersion: OWN_VERSION, ...report });
  const terminated = { exitCode: isWell ? 0 : 1, finishedAt, message };
  const containerStatuses = [{ name: 'backup', state: { terminated } }];
  const status = { phase: isWell ? 'Succeeded' : 'Failed', containerStatuses };
  kube.put(Pod, { metadata: { name: `${name}-pod`, labels }, status });
}
