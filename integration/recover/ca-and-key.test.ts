/** The shortest recovery of a CA and of a transit key, so that every run of the tests has one. */
import { expect, test } from '@jest/globals';
import { OracleServer } from '../reader/oracle-server.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { PkiEngine } from './pki-engine.ts';
import { backUp, ends, helpersFor } from './programs.ts';

const folder = shared(() => Folder.start());
const server = shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' }));
const { remove } = helpersFor(server);

test('CA-1: a disabled CA signs again, and what it had revoked stays revoked', async () => {
  const engine = await PkiEngine.enable(server(), 'pki');
  // So many are written while the engine has other settings for its CRL.
  const root = await engine.fillSimply(21);
  const revoked = await engine.issueRevoked('root');
  const settings = await engine.request('GET', 'config/crl');
  // Only a sandbox could read it.
  await engine.request('DELETE', 'roles/any');
  const { executor } = await backUp(server(), folder());
  await remove('sys/mounts/pki');

  expect(await executor('recover pki/ --recursive --yes')).toMatchObject(ends(0, /22 revocations, .* written/));

  await engine.write('roles/any', { allow_any_name: true, key_type: 'ec' });
  expect(await engine.verify(await engine.issue('root'), [root], ['root'])).toContain('leaf: OK');
  expect(await engine.verify(revoked, [root], ['root'])).toContain('certificate revoked');
  expect(await engine.request('GET', 'config/crl')).toEqual(settings);
});

test('TRANSIT-1: the key of a disabled engine decrypts what each of its versions has encrypted', async () => {
  const plaintext = Buffer.from('a card number').toString('base64');
  const encrypt = () => server().write<{ ciphertext: string }>('transit/encrypt/cards', { plaintext });
  await server().write('sys/mounts/transit', { type: 'transit' });
  const first = await encrypt();
  await server().write('transit/keys/cards/rotate');
  const second = await encrypt();
  const { plugin } = await backUp(server(), folder());
  await remove('sys/mounts/transit');

  expect(await plugin('transit/', { recursive: true })).toMatchObject(ends(0, '1 transit key written'));

  for (const { ciphertext } of [first, second])
    expect(await server().write('transit/decrypt/cards', { ciphertext })).toEqual({ plaintext });
});
