import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import process from 'node:process';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, test } from '@jest/globals';

const MODULE = pathToFileURL(resolve('src/executor/cli/collect-garbage.ts')).href;

/** Keeps many objects of one kind, in a process of its own since flags of V8 last, and tells what V8 made of that. */
async function keepObjects({ isLimited }: { isLimited: boolean }) {
  const script = `
    import { setTimeout } from 'node:timers/promises';
    import { getHeapSpaceStatistics } from 'node:v8';
    import { limitYoungGeneration } from ${JSON.stringify(MODULE)};
    if (${isLimited}) limitYoungGeneration();
    const kept = [];
    for (let batch = 0; batch < 200; batch++) {
      for (let number = 0; number < 5000; number++) kept.push({ batch, number, text: String(number / 7) });
      await setTimeout(1);
    }
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
    console.error(young.space_used_size + young.space_available_size);`;
  const flags = ['--trace-pretenuring-statistics', '--input-type=module'];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [...flags, '--eval', script]);
  // V8 also complains on stderr about a flag that it does not know.
  return { youngMiB: Number(stderr) / 2 ** 20, skipsYoungGeneration: stdout.includes('=> tenure') };
}

describe('limitYoungGeneration', () => {
  test('is needed: V8 grows the young generation, and lets objects skip it', async () => {
    const { youngMiB, skipsYoungGeneration } = await keepObjects({ isLimited: false });
    expect(youngMiB).toBeGreaterThan(8);
    expect(skipsYoungGeneration).toBe(true);
  });

  test('keeps the young generation small, and new objects in it', async () => {
    const { youngMiB, skipsYoungGeneration } = await keepObjects({ isLimited: true });
    expect(youngMiB).toBeLessThanOrEqual(8);
    expect(skipsYoungGeneration).toBe(false);
  });
});
