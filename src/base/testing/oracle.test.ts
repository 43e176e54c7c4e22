import { expect, test } from '@jest/globals';
import { forAll, type Random } from './oracle.ts';

test('the seed named by a failure reproduces the failing case first', async () => {
  const drawn: number[] = [];
  const check = (random: Random): void => {
    drawn.push(random.int(0, 9));
    if (drawn.at(-1) === 3) throw new Error('three');
  };
  const message = await forAll(500, check, {}).then(String, String);
  const seed = /ORACLE_SEED=(\d+): three/.exec(message)?.[1];
  expect(drawn.length).toBeGreaterThan(1);
  drawn.length = 0;
  await expect(forAll(500, check, { ORACLE_SEED: seed })).rejects.toThrow('three');
  expect(drawn).toEqual([3]);
});

test('chunks add up to the input, and mutation leaves the input alone', async () => {
  const check = (random: Random): void => {
    const data = random.bytes(random.int(0, 300));
    const before = data.toString('hex');
    random.mutate(data, ['\r\n']);
    expect(Buffer.concat(random.chunks(data)).toString('hex')).toBe(before);
  };
  expect(await forAll(50, check, {})).toBe(50);
});

test('a seed that is not a number is refused', async () => {
  await expect(forAll(1, () => undefined, { ORACLE_SEED: 'x' })).rejects.toThrow('ORACLE_SEED must be');
});
