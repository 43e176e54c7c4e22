import { expect, test } from '@jest/globals';
import { OWN_VERSION } from '../../api/same-version.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import { changedCluster, stateOf } from '../testing/states.ts';
import { requireSameOperator } from './operator.ts';

test.each([
  [undefined, 'the operator is older than 0.7'],
  ['9.9.0', 'the operator has version 9.9.0'],
])('an operator of version %s is refused, and status says so first', (operatorVersion, cause) => {
  const cluster = changedCluster({ operatorVersion });
  const message = `${cause}, and the plugin has version ${OWN_VERSION}`;
  expect(() => requireSameOperator(cluster)).toThrow(message);
  expect(JSON.stringify(overviewOf(stateOf('prod', { cluster })).attention[0])).toContain(message);
});

test('a cluster that no operator has processed has no other version', () => {
  expect(() => requireSameOperator({ status: { observedGeneration: -1 } })).not.toThrow();
});
