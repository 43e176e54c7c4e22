import { rootCertificates } from 'node:tls';
import { expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../scripts/app-images.ts';
import { run } from '../../scripts/run.ts';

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
