import { expect, test } from '@jest/globals';
import { clusterPrefix, type KeyParts, manifestKey, objectKey, parseObjectKey } from './keys.ts';

const PARTS: KeyParts = {
  pathPrefix: 'a/b',
  namespace: 'security',
  cluster: 'prod',
  time: new Date('2026-12-18T03:00:00.123Z'),
  kind: 'pre-upgrade',
  clusterId: '56153d23-8f63-ebfb-71c4-61be7ddd241c',
};
const KEY = 'a/b/security/prod/20261218T030000.123Z-pre-upgrade-56153d23.snap';

test('a key has the cluster, the time and the kind of its backup', () => {
  expect(objectKey(PARTS)).toBe(KEY);
  expect(parseObjectKey(KEY)).toEqual({ ...PARTS, clusterId: '56153d23' });
  expect(manifestKey(KEY)).toBe(`${KEY}.json`);
});

test('without a prefix a key begins with the namespace', () => {
  const key = objectKey({ ...PARTS, pathPrefix: '' });
  expect(key).toMatch(/^security\/prod\/2026/);
  expect(parseObjectKey(key)?.pathPrefix).toBe('');
});

test('no other cluster shares the prefix of a cluster', () => {
  expect(objectKey({ ...PARTS, cluster: 'prod-2' }).startsWith(clusterPrefix(PARTS))).toBe(false);
});

test.each([
  manifestKey(KEY),
  KEY.replace('a/b/security/prod/', ''),
  KEY.replace('pre-upgrade', 'weekly'),
  KEY.replace('1218T', '1318T'),
  KEY.replace('/prod/', '/PROD/'),
  `/${KEY}`,
  'a/b/security/prod/notes.txt',
])('%s is not taken for a backup', (key) => {
  expect(parseObjectKey(key)).toBeUndefined();
});

test.each<[Partial<KeyParts>, string]>([
  [{ namespace: '' }, 'namespace: "" is not a valid Kubernetes name'],
  [{ cluster: '../other' }, 'cluster: "../other" is not a valid Kubernetes name'],
  [{ pathPrefix: 'a//b' }, 'pathPrefix: "a//b" contains an empty segment, "." or ".."'],
  [{ pathPrefix: 'a/../b' }, 'pathPrefix: "a/../b" contains an empty segment, "." or ".."'],
])('%j makes no key', (wrong, description) => {
  expect(() => objectKey({ ...PARTS, ...wrong })).toThrow(description);
});
