import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { createLogger, type Logger } from './log.ts';

function logged(write: (log: Logger) => void): Record<string, unknown> {
  const lines: string[] = [];
  write(createLogger('debug', { write: (line) => lines.push(line) }));
  return JSON.parse(lines.join('')) as Record<string, unknown>;
}

test('a line has its time, level and the fields of its logger', () => {
  const line = logged((log) => log.child({ namespace: 'bao', name: 'main' }).info('ready'));
  expect(line).toMatchObject({ level: 'info', namespace: 'bao', name: 'main', msg: 'ready' });
  expect(Date.parse(String(line.time))).not.toBeNaN();
});

test('secrets are redacted at any depth, but not the names of Secrets', () => {
  const line = logged((log) =>
    log.info({ request: [{ headers: { Authorization: 'Bearer x' }, clientToken: 'x' }], secretName: 'keys' }, ''),
  );
  expect(line).toMatchObject({
    request: [{ headers: { Authorization: '[redacted]' }, clientToken: '[redacted]' }],
    secretName: 'keys',
  });
});

test('a failure is logged with its code and hint, a bug with its stack', () => {
  const failure = new Failure('config', 'replicas: must be odd', { hint: 'Write 3.' });
  expect(logged((log) => log.error({ err: failure }, '')).err).toEqual({
    code: 'config',
    message: 'replicas: must be odd',
    hint: 'Write 3.',
  });
  expect(logged((log) => log.error({ err: new TypeError('x') }, '')).err).toMatchObject({
    message: 'x',
    stack: expect.stringContaining('log.test.ts'),
  });
});
