import { expect, jest, test } from '@jest/globals';
import { mkdtempDisposable, open, readdir, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseTarget } from '../../api/parse-target.ts';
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
