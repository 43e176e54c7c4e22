/**
 * An image that is built here must not offer more than the published one. Where images are pulled, this checks the
 * facts.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES, NATIVE_BASE } from '../../emulators/images.ts';
import { VERSIONS } from '../../emulators/versions.ts';
import { RECIPE_LABEL } from '../../scripts/fallback/images/build.ts';
import { run } from '../../scripts/run.ts';
import { isOlder } from '../../src/base/version.ts';

const inImage = (image: string, program: string, ...args: string[]): Promise<string> =>
  run('docker', ['run', '--rm', '--network=none', `--entrypoint=${program}`, image, ...args]);

test.each([
  ['debian', 'bookworm', []],
  [NATIVE_BASE, 'trixie', ['libatomic1']],
] as const)('%s has only packages of the published %s-slim, and %j', async (key, release, added) => {
  const slim = await readFile(join(import.meta.dirname, `${release}-slim.txt`), 'utf8');
  const published = [...slim.split('\n'), ...added];
  const packages = await inImage(IMAGES[key], 'dpkg-query', '--show', '--showformat=${Package}\\n');
  expect(packages.split('\n')).toContain('libc6');
  expect(packages.split('\n').filter((name) => !published.includes(name))).toEqual([]);
});

test.each([
  ['openbao', 'bao'],
  ['vault', 'vault'],
  ['seaweedfs', 'weed'],
  ['fakeGcsServer', 'fake-gcs-server'],
  ['azurite', 'azurite-blob'],
] as const)('%s has %s and BusyBox, like the published image on Alpine', async (key, program) => {
  const script = 'for name; do command -v "$name" >/dev/null && echo "$name"; done; readlink /bin/sh';
  const found = await inImage(IMAGES[key], 'sh', '-c', script, 'sh', program, 'bash', 'perl', 'apt-get');
  expect(found.split('\n')).toEqual([program, '/bin/busybox']);
});

test("openbao has the layout of the chart's default, unless it is the published image of another version", async () => {
  const inspected = await run('docker', ['image', 'inspect', '--format={{json .Config}}', IMAGES.openbao]);
  const {
    User = '',
    Volumes,
    Labels,
  } = JSON.parse(inspected) as { User?: string; Volumes?: object | null; Labels?: object | null };
  const isBuiltHere = RECIPE_LABEL in (Labels ?? {});
  const isCurrent = isBuiltHere || !isOlder(VERSIONS.openbao, '2.6.0');
  const script = 'ls /bin/bao /usr/bin/bao 2>/dev/null; id -u openbao; id -g openbao';
  expect({
    found: (await inImage(IMAGES.openbao, 'sh', '-c', script)).split('\n'),
    user: User,
    volumes: Object.keys(Volumes ?? {}),
  }).toEqual({
    found: [isCurrent ? '/usr/bin/bao' : '/bin/bao', '100', '1000'],
    user: isCurrent ? 'openbao' : '',
    volumes: !isBuiltHere && isOlder(VERSIONS.openbao, '2.7.0') ? ['/openbao/file', '/openbao/logs'] : [],
  });
});
