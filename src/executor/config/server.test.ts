import { expect, test } from '@jest/globals';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { clusterAccess } from './server.ts';

test("the store's caCert is trusted for OpenBao only without --ca-file", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'credentials-'));
  const [pem = ''] = rootCertificates;
  const caFile = join(folder.path, 'caCert');
  await writeFile(caFile, pem);
  const settings = { address: ['https://bao:8200'], credentialsDir: folder.path };
  expect(clusterAccess(settings).extraCas).toHaveLength(1);
  expect(clusterAccess({ ...settings, caFile }).extraCas).toBeUndefined();
});
