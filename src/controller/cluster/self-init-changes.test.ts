import { expect, test } from '@jest/globals';
import { clusterSpecSchema } from '../../api/cluster/spec.ts';
import { reportSelfInit } from './self-init-changes.ts';

const request = (name: string, password = 'one') => ({
  name,
  operation: 'update',
  path: name,
  data: { password },
});

function report(requests: readonly object[], status: object, isSetUp = true) {
  const spec = clusterSpecSchema.parse({ selfInit: { requests } });
  return reportSelfInit({ spec, cluster: { status } as never }, isSetUp);
}

const { fields: initialized } = report([request('a'), request('b')], {}, false);

test('requests that are added or changed after the initialization are named, with one event', () => {
  const requests = [request('a'), request('b', 'two'), request('c')];
  const { fields, findings, events } = report(requests, initialized);
  expect(fields).toEqual(initialized);
  expect(findings).toMatchObject([{ status: 'False', message: expect.stringContaining('requests, b, c: no effect') }]);
  expect(findings[0]?.message).toMatch(/Make the change with bao.* under "Locked out"$/);
  expect(events).toHaveLength(1);
  expect(report(requests, { ...fields, conditions: findings }).events).toEqual([]);
  expect(report([request('a')], { ...fields, conditions: findings }).findings).toMatchObject([{ status: 'True' }]);
});

test('nothing is reported before the initialization, for a removed request, or after a lost status', () => {
  expect(report([request('c')], initialized, false).findings).toEqual([]);
  expect(report([request('b')], initialized).findings).toEqual([]);
  expect(report([request('c')], { initialized: true }).findings).toEqual([]);
});
