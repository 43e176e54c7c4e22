import { expect, test } from '@jest/globals';
import { choosePlatform } from './archives.ts';

test('the archive is for this machine, unless PLATFORM names another', () => {
  expect(choosePlatform('')).toBe(process.arch === 'arm64' ? 'linux-arm64' : 'linux-amd64');
  expect(choosePlatform('darwin-arm64')).toBe('darwin-arm64');
});

test.each(['linux/arm64', 'windows-amd64', 'constructor'])(
  'PLATFORM=%s is refused, with the choices',
  (given) => {
    expect(() => choosePlatform(given)).toThrow(
      `PLATFORM is ${given}, and has to be one of these: linux-amd64, linux-arm64,`,
    );
  },
);
