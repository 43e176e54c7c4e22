import { once } from 'node:events';
import { symlink } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { run } from '../../scripts/run.ts';
import { messageOf } from '../../src/base/failure.ts';
import { Folder } from '../servers/folder.ts';

const SCRIPTS = join(import.meta.dirname, '../../scripts');

/** What a script prints when it fails. */
const failureOf = (args: string[], env: Record<string, string>): Promise<string> =>
  run(process.execPath, args, { env, cwd: SCRIPTS }).then(() => 'it did not fail', messageOf);

describe('a registry that refuses one image', () => {
  test.each([
    [401, 'UNAUTHORIZED', 'authentication required', 'asks for a login (401)'],
    [429, 'TOOMANYREQUESTS', 'You have reached your pull rate limit.', 'limits the rate of pulls (429)'],
    [404, 'MANIFEST_UNKNOWN', 'manifest unknown', 'does not have the image'],
  ])('with %d is named with cause and fix, and nothing is built', async (status, code, message, cause) => {
    await using registry = createServer(({ url }, response) => {
      response.writeHead(url === '/v2/' ? 200 : status, {
        'content-type': 'application/json',
        connection: 'close',
      });
      response.end(JSON.stringify({ errors: [{ code, message }] }));
    });
    await once(registry.listen(0, '127.0.0.1'), 'listening');
    const host = `127.0.0.1:${(registry.address() as AddressInfo).port}`;
    const output = await failureOf(['images.ts'], { OPENBAO_IMAGE: `${host}/openbao:2.6.2` });
    expect(output).toContain(`${host}/openbao:2.6.2 could not be pulled: ${host} ${cause}`);
    expect(output).not.toContain('Build ');
  });
});

test('all that a machine lacks is named at once, before anything is pulled or built', async () => {
  // A PATH with Docker and nothing else, and an empty cache.
  const docker = await run('sh', ['-c', 'command -v docker']);
  await using folder = await Folder.start();
  await symlink(docker, join(folder.address, 'docker'));
  const output = await failureOf(['requirements.ts', 'test'], {
    PATH: folder.address,
    OPENBAO_OPERATOR_CACHE: folder.address,
    OPENBAO_IMAGE: 'localhost:1/openbao:2.6.2',
  });
  expect(output.split('\n').filter((line) => line.startsWith('- '))).toEqual([
    expect.stringContaining('OPENBAO_IMAGE names localhost:1/openbao:2.6.2'),
    expect.stringContaining('Go is not installed'),
    expect.stringContaining('prometheus and promtool'),
  ]);
});
