import { expect, test } from '@jest/globals';
import { guideExamples, merge, SMALLEST } from '../testing/examples.ts';
import { specOf } from './resource.ts';

test.each(guideExamples())('takes example %s', (_title, { spec }) => {
  expect(specOf({ spec })).toMatchObject({ replicas: 3, tls: { mode: 'OperatorManaged' } });
});

test('a cluster without a spec gets all defaults', () => {
  expect(specOf({})).toMatchObject({
    storage: { size: '10Gi' },
    unseal: { type: 'static' },
    selfInit: { requests: [] },
    deletionPolicy: 'Retain',
  });
});

test('an error names its field', () => {
  const spec = merge(SMALLEST.spec, { backup: { retention: { maxAge: '7d' } } });
  expect(() => specOf({ spec })).toThrow('spec.backup.retention.maxAge: is not a duration');
});
