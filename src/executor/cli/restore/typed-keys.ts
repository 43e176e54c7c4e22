/** Unseal keys that a person types into the plugin, for a restore that runs in a Job. */
import { existsSync } from 'node:fs';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { TYPED_KEYS } from '../../../api/typed-keys.ts';
import { type UnsealKeySource, unsealKeySource } from '../../../api/unseal-keys.ts';
import { Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { formatDuration } from '../../../base/units.ts';
import type { CommandInput } from '../command.ts';

/** Milliseconds that the holders have to enter their keys. */
const WAIT_MS = 10 * 60_000;
const POLL_INTERVAL_MS = 200;

type Input = Pick<CommandInput, 'log' | 'signal'>;

/** Asks the plugin once, when a backup needs keys. */
export function typedKeySource(folder: string, input: Input, waitMs = WAIT_MS): UnsealKeySource {
  let received: Promise<UnsealKeySource> | undefined;
  return async (threshold, asking) => {
    received ??= requestKeys(folder, threshold, input, waitMs);
    return (await received)(threshold, asking);
  };
}

async function requestKeys(folder: string, threshold: number, input: Input, waitMs: number): Promise<UnsealKeySource> {
  const request = join(folder, TYPED_KEYS.request);
  const keys = join(folder, TYPED_KEYS.keys);
  await writeFile(`${request}.new`, String(threshold));
  await rename(`${request}.new`, request);
  input.log('waiting for the plugin to hand over the unseal keys');
  const end = Date.now() + waitMs;
  while (!existsSync(keys)) {
    if (Date.now() > end)
      throw new Failure('config', `no unseal keys were handed over within ${formatDuration(waitMs)}`, {
        hint: 'Repeat the command of the plugin, and let it run until the restore has ended.',
      });
    await sleep(POLL_INTERVAL_MS, input.signal);
  }
  try {
    const isEmpty = (await readFile(keys)).length === 0;
    return unsealKeySource(isEmpty ? undefined : keys, undefined, input);
  } finally {
    await rm(keys);
  }
}
