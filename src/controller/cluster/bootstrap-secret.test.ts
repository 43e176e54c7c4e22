import { expect, test } from '@jest/globals';
import { Secret, StatefulSet } from '../../kube/kinds.ts';
import { labelsOf } from '../../model/names.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

test.each([
  ['of the operator is deleted', labelsOf('bao', 'server'), 'server.json', false, true],
  ['of a user stays', {}, 'token', true, true],
  ['of a user stays, and no member starts with its configuration', {}, 'server.json', true, false],
])('on volumes that are set up, a Secret bao-bootstrap %s', async (...[, labels, key, stays, starts]) => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1 });
  kube.putSealKey('bao');
  kube.putVolume('bao', 'bao-0', { 'openbao.org/set-up': 'true' });
  kube.put(Secret, { metadata: { name: 'bao-bootstrap', labels }, stringData: { [key]: '{}' } });
  await kube.reconcile('bao');
  expect(kube.get(Secret, 'bao-bootstrap') !== undefined).toBe(stays);
  expect(kube.get(StatefulSet, 'bao') !== undefined).toBe(starts);
});
