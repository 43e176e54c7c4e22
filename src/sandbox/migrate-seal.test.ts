import { tmpdir } from 'node:os';
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { asFailure, type Failure } from '../base/failure.ts';
import { KUBERNETES, render } from '../base/words.ts';
import { Storage } from '../reader/testing/storage.ts';
import { migrateSeal } from './migrate-seal.ts';
import { createWorkFolder } from './work-folder.ts';

/** The failure of a migration whose program prints this error and ends. */
async function failureOf(type: string, printed: string): Promise<Failure> {
  await using work = await createWorkFolder(tmpdir());
  return await migrateSeal({
    program: 'bao',
    folder: work.path,
    env: {},
    confine: () => ['sh', ['-c', 'echo "$0" >&2; exit 1', printed]],
    seal: { type, options: {}, plugins: [], pluginSettings: {} },
    chunks: () => Promise.resolve(Readable.from([Storage.create('seal').snapshot()])),
    signal: AbortSignal.timeout(60_000),
  }).then(() => asFailure('no failure'), asFailure);
}

// As OpenBao 2.6.2, OpenBao 2.4.0 and Vault 2.0.1 word it.
test.each([
  ['awskms', 'Error configuring seal "awskms": unknown wrapper: awskms'],
  ['pkcs11', 'Error configuring seal "pkcs11": this build of OpenBao has PKCS#11 disabled'],
  ['acme', 'Error parsing Seal configuration: Unknown KMS type "acme"'],
  ['pkcs11', "error parsing Seal configuration: KMS type 'pkcs11' requires the Vault Enterprise HSM binary"],
])('a program without the %s seal gets a hint about program and plugin: %s', async (type, printed) => {
  const { code, message, hint, hintWords = '' } = await failureOf(type, printed);
  expect([code, message]).toEqual(['rehearsal-failed', expect.stringContaining(printed)]);
  expect(hint).toMatch(new RegExp(`lacks the ${type} seal.*spec.backup.rehearsal.image.*spec.unseal.plugin`));
  expect(hint).not.toContain('credentials');
  expect(render(hintWords, { ...KUBERNETES, place: 'machine' })).toMatch(/--server-binary.*--seal-file.*--plugin-dir/);
});

test('a seal that the program has, but cannot use, gets the hint about credentials', async () => {
  const { hint } = await failureOf('awskms', 'Error configuring seal "awskms": NoCredentialProviders');
  expect(hint).toContain('credentials');
});
