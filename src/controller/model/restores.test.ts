import { expect, test } from '@jest/globals';
import { API_VERSION } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore, RestoreStatus } from '../../api/restore.ts';
import type { Stored } from '../../kube/object.ts';
import { isBeingRestored, restoresOf } from '../../model/restores.ts';
import { statusAfter } from '../restore/reconcile.ts';

const NOW = new Date('2026-12-18T09:30:00Z');

function restore(name: string, phase?: RestoreStatus['phase'], cluster = 'bao'): Stored<OpenBaoRestore> {
  return {
    apiVersion: API_VERSION,
    kind: 'OpenBaoRestore',
    metadata: {
      name,
      namespace: 'default',
      uid: name,
      generation: 1,
      resourceVersion: '1',
      creationTimestamp: '2026-12-18T09:00:00Z',
    },
    spec: { cluster },
    ...(phase && { status: { phase, phaseTime: '2026-12-18T09:10:00Z', key: 'a.snap' } }),
  };
}

test('each phase has its time, and what was found before stays', () => {
  const waiting = statusAfter(restore('x', 'Settling'), { phase: 'Settling', message: 'soon' }, NOW);
  expect(waiting).toMatchObject({ phaseTime: '2026-12-18T09:10:00Z', key: 'a.snap', message: 'soon' });
  expect(waiting).not.toHaveProperty('completionTime');
  const done = statusAfter(restore('x', 'Settling'), { phase: 'Completed', message: 'done' }, NOW);
  expect(done).toMatchObject({ phaseTime: NOW.toISOString(), completionTime: NOW.toISOString() });
});

test.each([
  ['Settling', ['Complete=False', 'Reconciling=True', 'Stalled=False']],
  ['Completed', ['Complete=True', 'Reconciling=False', 'Stalled=False']],
  ['Unknown', ['Complete=False', 'Reconciling=False', 'Stalled=True']],
] as const)('%s has the standard conditions', (phase, wanted) => {
  const { conditions } = statusAfter(restore('x'), { phase, message: '' }, NOW);
  expect(conditions?.map(({ type, status }) => `${type}=${status}`)).toEqual(wanted);
});

test('a cluster is left alone while its data is about to be replaced, and no longer', () => {
  const operatorWith = (...all: Stored<OpenBaoRestore>[]) =>
    ({ restores: { list: () => all } }) as unknown as Parameters<typeof restoresOf>[0];
  const names = { namespace: 'default', cluster: 'bao' };
  const one = operatorWith(
    restore('b', 'Pending'),
    restore('a'),
    restore('old', 'Failed'),
    restore('c', 'Restoring', 'x'),
  );
  expect(restoresOf(one, names).map(({ metadata }) => metadata.name)).toEqual(['a', 'b']);
  expect(isBeingRestored(one, names)).toBe(false);
  expect(isBeingRestored(operatorWith(restore('a', 'Preparing')), names)).toBe(true);
});
