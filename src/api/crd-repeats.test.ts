import { expect, test } from '@jest/globals';
import { crdOf } from './crd.ts';
import { KINDS } from './kinds.ts';

const withoutDescriptions = (crd: object): unknown =>
  JSON.parse(JSON.stringify(crd), (name, value: unknown) =>
    name === 'description' && typeof value === 'string' ? undefined : value,
  );

test.each(KINDS)('the brief CRD of $kind differs only in descriptions', (kind) => {
  expect(withoutDescriptions(crdOf(kind, { isBrief: true }))).toEqual(withoutDescriptions(crdOf(kind)));
});

test('the bucket of a copy refers to the first one, and keeps a description that differs', () => {
  const text = JSON.stringify(KINDS.slice(0, 1).map((kind) => crdOf(kind, { isBrief: true })));
  expect(text).toContain('with its own credentials. Fields as in spec.backup.target.');
  expect(text.match(/Kind of store\./g)).toHaveLength(1);
  expect(text).toContain('The default is 8 MiB.');
});
