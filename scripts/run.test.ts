import { expect, test } from '@jest/globals';
import { ProgramFailure, run } from './run.ts';

test('the standard output comes back, and every line is shown as it comes', async () => {
  const seen: string[] = [];
  const output = await run('sh', ['-c', 'echo "$WORD"; echo aside >&2; echo two'], {
    env: { WORD: 'one' },
    onLine: (line) => seen.push(line),
  });
  expect(output).toBe('one\ntwo');
  expect(seen.sort()).toEqual(['aside', 'one', 'two']);
});

test('a failing program is reported with its command, its status and the end of its output', async () => {
  const failing = run('sh', ['-c', 'seq 100; echo the cause >&2; exit 3']);
  await expect(failing).rejects.toThrow(ProgramFailure);
  await expect(failing).rejects.toThrow(/`sh -c .*` ended with 3\n(?!1\n).*the cause/s);
});

test('a program that is not there is named', async () => {
  await expect(run('no-such-program', [])).rejects.toThrow('no-such-program is not installed');
});

test('a signal to this process ends the program, but not the caller', async () => {
  let ready = (): void => undefined;
  const started = new Promise<void>((resolve) => (ready = resolve));
  const running = run('sh', ['-c', 'echo started; exec sleep 60'], { onLine: () => ready() });
  await started;
  process.emit('SIGTERM');
  await expect(running).rejects.toThrow('ended with SIGTERM');
});
