import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { bytesField } from '../../archive/protobuf.ts';
import { Namespace } from './namespace.ts';
import { Storage } from './storage.ts';

const RELEASE = new URL('../../../integration/released/8ef6ae12/', import.meta.url);
const BACKUP = 'store/clusters/one/vault/bao/20261230T134536.206Z-scheduled-d8bb6c6c.snap';
const sealKey = Buffer.from(readFileSync(new URL('seal-key.txt', RELEASE), 'utf8'), 'hex');
const openReal = (): Promise<Storage> => Storage.open([readFileSync(new URL(BACKUP, RELEASE))], sealKey);

test('the writer puts metadata and versions where a real OpenBao has put them', async () => {
  const storage = await openReal();
  const engine = new Namespace(storage).kv2('secret/');

  expect(bytesField(storage.get(engine.metadataPath('app/s8')), 1).toString()).toBe('app/s8');
  expect(bytesField(storage.get(engine.versionPath('app/s8', 1)), 1).toString()).toBe('{"value":"app 8"}');
});

test('a real snapshot that is written again keeps its entries, and has those that were added', async () => {
  const real = await openReal();
  const changed = real.clone();
  new Namespace(changed).kv2('secret/').put('new/one', [{ data: { a: 'b' } }]);

  const reopened = await Storage.open([changed.snapshot()], sealKey);

  expect(reopened.entries.size).toBe(real.entries.size + 2);
  expect(reopened.state(real.paths()).equals(real.state())).toBe(true);
});
