import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { Random } from '../base/testing/oracle.ts';
import { shamirSeal } from '../reader/testing/shares.ts';
import { unsealWith } from './unseal.ts';

const { signal } = new AbortController();
const random = new Random(1);
const OLD = shamirSeal(random, 4, 10);
const NEW = shamirSeal(random, 4, 7);
const OTHER = shamirSeal(random, 4, 10);

/** Enters keys into a server that opens with four of the new ones. */
function unseal(keys: readonly string[], stored: Buffer | undefined) {
  const sets: string[][] = [[]];
  const request: Parameters<typeof unsealWith>[0]['request'] = (_method, _path, options) => {
    const { key } = options?.body as { key?: string };
    const entered = sets.at(-1) ?? [];
    if (key === undefined) sets.push([]);
    else if (entered.push(key) === 4 && !entered.every((one) => NEW.shares.includes(one)))
      return Promise.reject(new Failure('server-failed', 'cipher: message authentication failed'));
    return Promise.resolve({});
  };
  const archive = { entries: [], sealedSums: Buffer.alloc(0) };
  return { sets, done: unsealWith({ request }, { keys, threshold: 4 }, { stored, archive }, signal) };
}

const APART = [...NEW.shares.slice(0, 2), ...OLD.shares, ...NEW.shares.slice(2, 4)];

test('SHAMIR-1: a server gets only the set that decrypts the stored root key', async () => {
  const { sets, done } = unseal(APART, NEW.stored);
  expect([await done]).toEqual(sets);
  expect(sets).toEqual([NEW.shares.slice(0, 4)]);
});

test('without a stored root key, the sets are tried on the server', async () => {
  expect(await unseal(APART, undefined).done).toEqual(NEW.shares.slice(0, 4));
});

test('a stored root key of an unknown form is left to the server', async () => {
  expect(await unseal([...OLD.shares, ...NEW.shares], Buffer.from('?')).done).toEqual(NEW.shares.slice(0, 4));
});

test.each([
  [OLD.shares, NEW.stored, 'no 4 of the 10 unseal keys open the backup'],
  [OLD.shares, undefined, 'no 4 of the 10 unseal keys open the backup'],
  [[...OLD.shares, ...OTHER.shares], undefined, 'cut short after 3,500 sets'],
])('SHAMIR-1: only a finished search says that no keys open the backup (%#)', async (keys, stored, message) => {
  await expect(unseal(keys, stored).done).rejects.toThrow(message);
});
