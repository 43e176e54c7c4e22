import { type FileHandle, mkdtempDisposable, open, readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import { parseTarget } from '../../api/parse-target.ts';
import { codeOf } from './folder.ts';
import { FileStore } from './store.ts';

const { signal } = new AbortController();

test.each([41, 81])('a file of %i MiB is not stored if the disk failed in the middle of it', async (size) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'flush-'));
  await using handle = await open(folder.path);
  const files = Object.getPrototypeOf(handle) as FileHandle;
  using flush = jest.spyOn(files, 'datasync');
  flush.mockRejectedValueOnce(Object.assign(new Error('i/o error'), { code: 'EIO' }));
  const target = parseTarget({ provider: 'file', bucket: folder.path });
  const store = new FileStore(target, { credentials: {}, timeout: 10_000 });
  await expect(store.putNew('a', Buffer.alloc(size * 2 ** 20), signal)).rejects.toThrow(
    expect.objectContaining({ code: 'store-failed' }),
  );
  expect(flush).toHaveBeenCalledTimes(1);
  expect(await readdir(folder.path)).toEqual([]);
});

test.each([
  ['EINVAL', 'stored'],
  ['ENOENT', 'stored'],
  ['ENOTSUP', 'stored'],
  ['EIO', 'store-failed'],
])('where syncing a folder fails with %s, a file is: %s', async (code, outcome) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'flush-'));
  await using handle = await open(folder.path);
  using sync = jest.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'sync');
  sync.mockImplementation(async function (this: FileHandle) {
    if ((await this.stat()).isDirectory()) throw Object.assign(new Error(code), { code });
  });
  const store = new FileStore(parseTarget({ provider: 'file', bucket: folder.path }), {
    credentials: {},
    timeout: 10_000,
  });
  const stored = store.putNew('ns/a', Buffer.from('x'), signal);
  expect(await stored.then(() => 'stored', codeOf)).toBe(outcome);
});

test('a file is verified where its handle for writing cannot read, as on rclone mount', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'flush-'));
  await using handle = await open(folder.path);
  const files = Object.getPrototypeOf(handle) as FileHandle;
  using write = jest.spyOn(files, 'write');
  using read = jest.spyOn(files, 'read');
  const store = new FileStore(parseTarget({ provider: 'file', bucket: folder.path }), {
    credentials: {},
    timeout: 10_000,
  });
  await store.putNew('a', Buffer.from('x'), signal);
  expect(read).toHaveBeenCalled();
  expect(read.mock.contexts.filter((each) => write.mock.contexts.includes(each))).toHaveLength(0);
});
