import { Random } from '../../src/base/testing/oracle.ts';
import { Namespace, ServiceAccount } from '../../src/kube/kinds.ts';
import { SimulatedClock } from '../machine/clock.ts';
import { connectionTo } from './connection.ts';
import { testKubernetesContract } from './contract/contract.ts';
import { scriptRuntime } from './contract/workloads.ts';
import { Kubernetes } from './kubernetes.ts';
import { respond } from './rest.ts';

const namespace = 'contract';

// integration/e2e/kube/contract.test.ts runs the same tests in a real cluster.
testKubernetesContract(() => {
  const clock = new SimulatedClock(Date.parse('2026-12-18T10:20:00Z'));
  const kubernetes = new Kubernetes(clock, new Random(1), scriptRuntime(clock));
  kubernetes.api.create(Namespace, { metadata: { name: namespace } });
  kubernetes.api.create(ServiceAccount, { metadata: { namespace, name: 'default' } });
  kubernetes.watches.compact();
  const connection = connectionTo((request) => respond(kubernetes, request, clock));
  return { connection, namespace, pause: (milliseconds) => clock.run(milliseconds) };
});
