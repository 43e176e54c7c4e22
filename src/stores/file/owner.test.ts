import { expect, jest, test } from '@jest/globals';

const fs = await import('node:fs');
const SELF = process.getuid?.() ?? 0;
// Only root could give a folder to another user.
jest.unstable_mockModule('node:fs', () => ({
  ...fs,
  lstatSync: (path: string) => ({ uid: path.includes('/foreign') ? SELF + 1 : SELF }),
}));
const { hintOnOwner } = await import('./owner.ts');

test('a change of owners is advised only inside the bucket', () => {
  expect(hintOnOwner('/own/bucket/foreign/key', '/own/bucket')).toContain(`chown -R ${SELF} /own/bucket`);
  expect(hintOnOwner('/own/foreign/bucket/key', '/own/foreign/bucket')).toBeUndefined();
});
