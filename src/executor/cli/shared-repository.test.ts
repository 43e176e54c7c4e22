import { expect, jest, test } from '@jest/globals';
import { Namespace } from '../../reader/testing/namespace.ts';
import { Storage } from '../../reader/testing/storage.ts';
import { FileStore } from '../../stores/file/store.ts';
import { backUp } from '../testing/backed-up.ts';
import { execute } from '../testing/command-line.ts';
import { temporaryFiles } from '../testing/files.ts';
import { Folder } from '../testing/folder.ts';

const { write } = temporaryFiles();

test('one recover lists the store once, whether it searches, is given an ID, or finds nothing', async () => {
  using folder = new Folder();
  const storage = Storage.create('listing');
  const engine = Namespace.initialize(storage).kv1('secret/');
  engine.put('db', { password: 'kept' });
  const { id } = await backUp(folder, storage, new Date(Date.now() - 7_200_000));
  await backUp(folder, storage, new Date(Date.now() - 3_600_000));
  const seal = write(`seal "static" { current_key_id = "k1", current_key = "${storage.sealKey.toString('hex')}" }`);
  const list = jest.spyOn(FileStore.prototype, 'list');
  const recover = async (...args: string[]) => {
    list.mockClear();
    const { code } = await execute(['recover', ...args, ...folder.flags, `--seal-file=${seal}`]);
    return { isFound: code === 0, listings: list.mock.calls.length };
  };

  expect(await recover('secret/db')).toEqual({ isFound: true, listings: 1 });
  expect(await recover('secret/db', `--backup=${id}`)).toEqual({ isFound: true, listings: 1 });
  expect(await recover('secret/none')).toEqual({ isFound: false, listings: 1 });
});
