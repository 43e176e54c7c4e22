import { expect, test } from '@jest/globals';
import type { Condition, Finding } from '../api/condition.ts';
import { mergeConditions } from './conditions.ts';

const stalled = (status: Finding['status']): Finding => ({
  type: 'Stalled',
  status,
  reason: 'Progressing',
  message: '',
});

function look(before: readonly Condition[], time: string, ...findings: readonly Finding[]): Condition[] {
  return mergeConditions(before, findings, { now: new Date(time), generation: 1 });
}

test('of two findings of one type the last one counts, and keeps its time while nothing changes', () => {
  const findings = [stalled('False'), stalled('True')];
  const first = look([], '2026-07-01T12:00:00Z', ...findings);
  expect(first).toMatchObject([{ status: 'True', lastTransitionTime: '2026-07-01T12:00:00.000Z' }]);
  expect(look(first, '2026-07-01T12:01:00Z', ...findings)).toEqual(first);
});

test('the time of a condition moves when its status does', () => {
  const first = look([], '2026-07-01T12:00:00Z', stalled('True'));
  expect(look(first, '2026-07-01T12:01:00Z', stalled('False'))).toMatchObject([
    { status: 'False', lastTransitionTime: '2026-07-01T12:01:00.000Z' },
  ]);
});

test('a condition without a finding is removed', () => {
  expect(look(look([], '2026-07-01T12:00:00Z', stalled('True')), '2026-07-01T12:01:00Z')).toEqual([]);
});
