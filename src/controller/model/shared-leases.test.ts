import { expect, test } from '@jest/globals';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { contextOf } from './context.ts';
import { whyNotIsolated } from './shared-leases.ts';

const KEY = 'team/prod/20261218T030000.000Z-scheduled-1a2b3c4d.snap';
const SAME_DATA = { clusterId: '1a2b3c4d-0000-0000-0000-000000000000' };

function waits({ into = 'copy', network = {}, reachesOutside = true, prod = SAME_DATA as object | null }): boolean {
  const kube = new OperatorFixture();
  kube.putCluster('copy', { network }, SAME_DATA);
  if (prod !== null) kube.putCluster('prod', {}, prod);
  const ctx = contextOf(kube.operator, kube.get(OpenBaoClusters, into) as never, new AbortController().signal);
  return whyNotIsolated(ctx, { key: KEY, reachesOutside }) !== undefined;
}

test.each([
  [{}, true],
  [{ prod: {} }, true],
  [{ network: { isolated: true } }, false],
  [{ network: { allowSharedLeases: true } }, false],
  [{ reachesOutside: false }, false],
  [{ prod: null }, false],
  [{ prod: { clusterId: 'ffffffff-0000-0000-0000-000000000000' } }, false],
  [{ into: 'prod' }, false],
])('ISOLATED-1: with %j, whether a restore of prod waits for a statement on isolation is %s', (scene, expected) => {
  expect(waits(scene)).toBe(expected);
});
