import { expect, test } from '@jest/globals';
import lock from '../package-lock.json' with { type: 'json' };
import { choosePlatform, hostPlatform, NODE_PACKAGES } from './platform.ts';

test('the archive is for this machine, unless PLATFORM names another', () => {
  expect(choosePlatform('')).toBe(process.arch === 'arm64' ? 'linux-arm64' : 'linux-amd64');
  expect(choosePlatform('darwin-arm64')).toBe('darwin-arm64');
});

test.each(['linux/arm64', 'windows-amd64', 'constructor'])('PLATFORM=%s is refused, with the choices', (given) => {
  expect(() => choosePlatform(given)).toThrow(
    `PLATFORM is ${given}, and has to be one of these: linux-amd64, linux-arm64,`,
  );
});

test.each([
  ['linux', 'x64'],
  ['linux', 'arm64'],
  ['darwin', 'x64'],
  ['darwin', 'arm64'],
] as const)('on %s with %s, the pinned Node is the package that npm installs there', (platform, arch) => {
  const { os, cpu } = lock.packages[`node_modules/${NODE_PACKAGES[hostPlatform({ platform, arch })]}`];
  expect([os, cpu].flat()).toEqual([platform, arch]);
});
