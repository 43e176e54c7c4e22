import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { type Screen, step } from './progress.ts';

let shown: string;
const screen = (terminal: Partial<Screen> = {}): Screen => ({
  ...terminal,
  write: (text: string) => (shown += text),
});

beforeEach(() => {
  shown = '';
  jest.useFakeTimers();
});

afterEach(() => {
  jest.useRealTimers();
});

test('a log gets the start, periodic status lines, and the end', async () => {
  const work = async (at: (text: string) => void): Promise<string> => {
    at('package 1');
    at('package 2');
    await jest.advanceTimersByTimeAsync(70_000);
    return 'outcome';
  };
  await expect(step('Build', work, screen())).resolves.toBe('outcome');
  expect(shown.split('\n')).toEqual([
    '… Build  0 ms',
    '… Build  30.0 s  package 2',
    '… Build  1 min 00 s  package 2',
    '✓ Build  1 min 10 s',
    '',
  ]);
});

test('a terminal has one line, which is drawn again and never wraps', async () => {
  const work = async (at: (text: string) => void): Promise<void> => {
    at('x'.repeat(100));
    await jest.advanceTimersByTimeAsync(1_000);
  };
  await step('Build', work, screen({ isTTY: true, columns: 30 }));
  const drawn = shown.split('\r\x1b[K');
  expect(drawn.length).toBeGreaterThan(4);
  expect(drawn.at(-1)).toBe('✓ Build  1.0 s\n');
  expect(Math.max(...drawn.map((text) => text.length))).toBeLessThan(30);
});

test('work that fails is marked, and its error passes through', async () => {
  const work = (): Promise<never> => Promise.reject(new Error('no space'));
  await expect(step('Build', work, screen())).rejects.toThrow('no space');
  expect(shown).toMatch(/✗ Build {2}0 ms\n$/);
});
