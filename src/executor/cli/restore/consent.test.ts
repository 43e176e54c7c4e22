import { expect, test } from '@jest/globals';
import { asFailure, Failure, type FailureCode } from '../../../base/failure.ts';
import type { Question } from '../../../base/prompt.ts';
import { obtainConsent } from './consent.ts';

/** The steps that happen, and the result. Without `typed`, nobody is asked. */
async function stepsOf(
  typed: string[] | undefined,
  backupFails?: FailureCode,
  hasAgreed = typed === undefined,
): Promise<string[]> {
  const steps: string[] = [];
  const ask = ({ expected, otherwise }: Question): Promise<void> => {
    steps.push('ask');
    return typed?.shift() === expected ? Promise.resolve() : Promise.reject(new Failure('interrupted', otherwise));
  };
  const result = await obtainConsent({
    ask: typed && ask,
    hasAgreed,
    backUp: () => {
      steps.push('back up');
      return backupFails ? Promise.reject(new Failure(backupFails, 'no')) : Promise.resolve('key');
    },
    log: (line) => {
      if (String(line).includes('cannot be undone')) steps.push('warn');
    },
    signal: new AbortController().signal,
  }).catch((error: unknown) => asFailure(error).code);
  return [...steps, result ?? 'no backup'];
}

test('the current data is backed up after the user agrees, and only then', async () => {
  expect(await stepsOf(['restore'])).toEqual(['ask', 'back up', 'key']);
  expect(await stepsOf(['y'])).toEqual(['ask', 'interrupted']);
});

test('if that backup fails, the user has to agree again', async () => {
  const steps = ['ask', 'back up', 'warn', 'ask'];
  expect(await stepsOf(['restore', 'no undo'], 'store-failed')).toEqual([...steps, 'no backup']);
  expect(await stepsOf(['restore', 'restore'], 'server-forbidden')).toEqual([...steps, 'interrupted']);
});

test('--yes continues without a backup that is not allowed, but not without one that failed', async () => {
  expect(await stepsOf(undefined, 'server-forbidden')).toEqual(['back up', 'warn', 'no backup']);
  expect(await stepsOf(undefined, 'store-forbidden')).toEqual(['back up', 'warn', 'no backup']);
  expect(await stepsOf(undefined, 'store-failed')).toEqual(['back up', 'store-failed']);
  expect(await stepsOf(undefined, 'config')).toEqual(['back up', 'config']);
});

test('without a terminal and --yes, nothing is restored without that backup', async () => {
  expect(await stepsOf(undefined, undefined, false)).toEqual(['back up', 'key']);
  for (const code of ['server-forbidden', 'store-forbidden', 'store-failed', 'config'] as const)
    expect(await stepsOf(undefined, code, false)).toEqual(['back up', code]);
});

test('the fix of a failed backup comes before the advice to skip it', async () => {
  const backUp = () => Promise.reject(new Failure('config', 'no cluster', { hint: 'Set --cluster.' }));
  const { signal } = new AbortController();
  await expect(
    obtainConsent({ ask: undefined, hasAgreed: true, backUp, log: () => undefined, signal }),
  ).rejects.toMatchObject({
    hint: expect.stringMatching(/^Set --cluster. To restore without that backup, /),
  });
});
