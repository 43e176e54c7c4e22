import { expect, test } from '@jest/globals';
import { Progress } from './progress.ts';

/** What is written for transfers that are a second apart. */
function shown(isTTY: boolean, ...steps: readonly [bytes: number, total?: number][]): string[] {
  const written: string[] = [];
  let now = 0;
  const progress = new Progress({ isTTY, write: (text: string) => written.push(text) } as never, () => now);
  for (const step of steps) {
    now += 1_000;
    progress.bytes(...step);
  }
  return written.map((text) => text.replace('\r\x1b[K', ''));
}

test('a terminal gets a percentage only if the size is known, and never more than 100', () => {
  const [unknown, known, beyond] = shown(true, [0], [1_000], [2_000, 8_000], [9_000, 8_000]);
  expect(unknown).not.toContain('%');
  expect(known).toMatch(/^25% {2}2(\.0+)? kB of 8(\.0+)? kB {2}1(\.0+)? kB\/s/);
  expect(beyond).toMatch(/^100% /);
});

test('the rate starts again with the next backup', () => {
  expect(shown(true, [9_000], [9_500], [1], [2_000]).at(-1)).toMatch(/ {2}2(\.0+)? kB\/s/);
});

test('a pipe gets no progress of a short step', () => expect(shown(false, [1, 2], [2, 2])).toEqual([]));

test('a pipe gets a line with the time that is left after ten seconds, and then twice a minute', () => {
  const steps = Array.from({ length: 60 }, (_, second): [number, number] => [second * 1e6, 130e6]);
  expect(shown(false, ...steps)).toEqual([
    'progress: 7%  10.0 MB of 130.0 MB  1.0 MB/s  about 2 min left\n',
    'progress: 30%  40.0 MB of 130.0 MB  1.0 MB/s  about 90 s left\n',
  ]);
});

test('many short steps are not taken for a long one, whether their sizes are equal or grow', () => {
  const seconds = Array.from({ length: 20 }, (_, second) => second + 1);
  expect(shown(false, ...seconds.map((size): [number, number] => [size, size]))).toEqual([]);
  expect(shown(false, ...seconds.map((): [number, number] => [7, 9]))).toEqual([]);
});
