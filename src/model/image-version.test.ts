import { expect, test } from '@jest/globals';
import { isSameRelease, versionOf, withImageVersion } from './image-version.ts';

test.each([
  ['openbao/openbao:2.4.0', '2.4.0'],
  ['registry:5000/openbao:v2.5.1@sha256:0123', '2.5.1'],
  ['openbao/openbao-ubi:2.4.0-ubi', '2.4.0-ubi'],
  ['registry:5000/openbao', undefined],
  ['openbao/openbao:latest', undefined],
  ['openbao/openbao:2.4', undefined],
  ['openbao/openbao@sha256:0123', undefined],
])('the version of %s is %s', (image, version) => {
  expect(versionOf(image)).toBe(version);
});

test('a mirror has the same release, and another build is another one', () => {
  expect(isSameRelease('mirror:5000/hub/openbao/openbao:2.4.0', 'openbao/openbao:2.4.0')).toBe(true);
  expect(isSameRelease('openbao/openbao:2.4.0@sha256:01', 'openbao/openbao:2.4.0')).toBe(true);
  expect(isSameRelease('openbao/openbao@sha256:01', 'openbao/openbao@sha256:02')).toBe(false);
  expect(isSameRelease('openbao/openbao-hsm:2.4.0', 'openbao/openbao:2.4.0')).toBe(false);
  expect(isSameRelease(undefined, 'openbao/openbao:2.4.0')).toBe(false);
});

test.each([
  ['openbao/openbao:2.4.0', 'openbao/openbao:2.6.2'],
  ['registry:5000/openbao:v2.5.1@sha256:0123', 'registry:5000/openbao:v2.6.2'],
  ['registry:5000/openbao', 'registry:5000/openbao:2.6.2'],
  ['openbao@sha256:0123', 'openbao:2.6.2'],
  ['openbao:2.6.2@sha256:0123', 'openbao:2.6.2@sha256:0123'],
])('%s with the version 2.6.2 is %s', (image, expected) => {
  expect(withImageVersion(image, '2.6.2')).toBe(expected);
});
