import { expect, test } from '@jest/globals';
import { Folder } from './folder.ts';

const folder = new Folder('/backups');

test('a key is the path of its file', () => {
  expect(folder.pathOf('clusters/a/one.snap')).toBe('/backups/clusters/a/one.snap');
});

test.each(['', '/etc/passwd', '../one', 'a/../../one', 'a//b', 'a/', './a', 'a\0b'])(
  'the key "%s" does not lead out of the folder, nor to a folder',
  (key) => {
    expect(() => folder.pathOf(key)).toThrow(/cannot be the name of a file in \/backups/);
  },
);

test('an object cannot be mistaken for one that is being written', () => {
  const partial = folder.partialPathOf('a/one.snap').slice('/backups/'.length);
  expect(partial).toMatch(/^a\/\.one\.snap\.[0-9a-f]{16}\.partial$/);
  expect(() => folder.pathOf(partial)).toThrow(/cannot be the name/);
});

test('a file in place of the folder is called one', async () => {
  await expect(new Folder(process.execPath).requireFolder()).rejects.toMatchObject({
    code: 'bucket-missing',
    message: `${process.execPath}: is a file, not a folder`,
  });
});
