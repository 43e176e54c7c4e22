import { expect, jest, test } from '@jest/globals';
import type { KubeClient } from '../../kube/client.ts';
import { Deployment } from '../../kube/kinds.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { scaleDownOperator } from './stop.ts';

const OPERATOR = { namespace: 'team', name: 'openbao-operator' };

test.each([
  ['stops where Helm has installed it', { 'meta.helm.sh/release-name': 'bao' }, 1, /^The operator has stopped/],
  ['keeps running where kubectl has applied the chart with its hooks', {}, 0, /^Nothing was stopped/],
  ['is waited for if its Deployment was deleted', undefined, 0, /^The operator has stopped/],
])('the operator %s', async (_what, annotations, times, description) => {
  const kube = new OperatorFixture();
  if (annotations !== undefined) kube.put(Deployment, { metadata: { ...OPERATOR, annotations } });
  const scale = jest.fn<KubeClient['scale']>().mockResolvedValue();
  const client = Object.assign(kube.operator.client, { scale });
  await expect(scaleDownOperator(client, OPERATOR, new AbortController().signal)).resolves.toMatch(description);
  expect(scale).toHaveBeenCalledTimes(times);
});
