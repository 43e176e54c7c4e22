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
  const spec = merge(SMALLEST.spec, { backup: { retention: { maxAge: '7 days' } } });
  expect(() => specOf({ spec })).toThrow('spec.backup.retention.maxAge: is not a duration');
});

test.each(['http://bao:8200/some/path', 'http://bao:8200\\some\\path'])(
  'the external address %s is refused, since it has a path',
  (address) => {
    const spec = merge(SMALLEST.spec, { external: { addresses: [address] } });
    expect(() => specOf({ spec })).toThrow(/spec\.external\.addresses.*is not the address of a server/);
  },
);
