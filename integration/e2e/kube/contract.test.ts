import { ensureCluster } from '../../../scripts/kind.ts';
import { testKubernetesContract } from '../../../simulation/kubernetes/contract/contract.ts';
import { IMAGE } from '../../../simulation/kubernetes/contract/workloads.ts';
import { sleep } from '../../../src/base/time.ts';
import { connectToKubernetes } from '../../../src/kube/connect.ts';
import { ServiceAccount } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { TestNamespace } from '../harness/namespace.ts';

const connection = await connectToKubernetes(process.env);
const space = shared(async () => {
  await (await ensureCluster()).loadImage(IMAGE);
  const namespace = await TestNamespace.create('kube-contract', { restricted: false });
  await namespace.until(ServiceAccount, 'default', 'exists', () => true);
  return namespace;
});

testKubernetesContract(() => ({ connection, namespace: space().name, pause: sleep }));
