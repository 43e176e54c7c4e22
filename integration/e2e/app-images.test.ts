import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { rootCertificates } from 'node:tls';
import { expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../scripts/app-images.ts';
import { bundlePrograms } from '../../scripts/bundle.ts';
import { run } from '../../scripts/run.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { Folder } from '../servers/folder.ts';
import { copyProgram } from '../servers/program.ts';

test.each(Object.values(APP_IMAGES))('%s has the public CAs, although its base has none', async (image) => {
  const count = `require('fs').readFileSync(process.env.SSL_CERT_FILE, 'utf8').match(/BEGIN CERT/g).length`;
  const found = await run('docker', [
    'run',
    '--rm',
    '--network=none',
    '--entrypoint=/app/node',
    image,
    '--print',
    count,
  ]);
  expect(Number(found)).toBe(rootCertificates.length);
  expect(rootCertificates.length).toBeGreaterThan(100);
});

test('the command that the executor prints where it cannot run a sandbox rehearses the backup in our image', async () => {
  await using folder = await Folder.start();
  await using server = await OracleServer.start({ program: 'bao', seal: 'shamir' });
  await server.write('sys/mounts/secret', { type: 'kv' });
  await server.write('secret/canary', { value: 'sings' });
  const at = (name: string): string => join(folder.address, name);
  await writeFile(at('bao 03:00.snap'), await buffer(await (await server.snapshot()).chunks()));
  await writeFile(at('keys'), server.access.keys.join('\n'));
  await copyProgram('bao', folder.address);
  await bundlePrograms(at('bin'), 'backup-executor');

  // Without Perl, Python and setpriv, nothing can take the network from a sandbox.
  const rehearse = [at('bin/backup-executor.mjs'), 'rehearse', at('bao 03:00.snap'), '--secret=secret/canary'];
  const refusal = await run('/bin/sh', ['-c', '! "$@" 2>&1', 'sh', process.execPath, ...rehearse], {
    env: { PATH: folder.address, REHEARSAL_UNSEAL_KEYS_FILE: at('keys') },
    cwd: folder.address,
    clearEnv: true,
  });

  const command = refusal.slice(refusal.indexOf('docker run')).replace('docker run', 'docker run --pull=never');
  const env = { EXECUTOR_IMAGE: APP_IMAGES['backup-executor'], REHEARSAL_UNSEAL_KEYS_FILE: at('keys') };
  expect(await run('sh', ['-ec', command], { env })).toContain('level 4 of 4');
});
