import { expect, test } from '@jest/globals';
import { onceSetUp } from './engine-setup.ts';
import { refused } from './refusal.ts';

const { signal } = new AbortController();

/** A request that is refused twice with this text. */
function refusedTwice(text: string): () => Promise<string> {
  const body = JSON.stringify({ errors: [text] });
  let tries = 0;
  return () =>
    ++tries > 2
      ? Promise.resolve('answer')
      : Promise.reject(refused({ server: 'bao', method: 'GET', path: 'kv/a', status: 400, body }));
}

test.each([
  'Upgrading from non-versioned to versioned data. This backend will be unavailable for a brief period.',
  'Waiting for the primary to upgrade from non-versioned to versioned data.',
  'Cannot read defaults until migration has completed',
])('a request waits while its engine says: %s', async (text) => {
  expect(await onceSetUp(refusedTwice(text), 1_000, signal)).toBe('answer');
  await expect(onceSetUp(refusedTwice(text), 100, signal)).rejects.toThrow(text);
});

test('a refusal that only quotes a name is not waited out', async () => {
  await expect(onceSetUp(refusedTwice('unknown role: upgrade'), 1_000, signal)).rejects.toThrow('unknown role');
});
