import { expect, test } from '@jest/globals';
import { waitUntilActive, type Server } from './server.ts';

function wait(failures: number, standby: boolean): Promise<string> {
  const health = { product: 'openbao', version: '2.4.0', sealed: false, standby, clusterId: 'id' };
  const server = {
    node: { health: () => Promise.resolve(health) },
    errors: () => 'core: post-unseal setup failed: error="decryption failed"; '.repeat(failures),
    hasEnded: () => false,
  } as unknown as Server;
  return waitUntilActive(server, undefined, AbortSignal.timeout(2_000), { maker: 'OpenBao 2.6.2' });
}

test('stops waiting for a sandbox whose setup keeps failing, and names both versions', async () => {
  await expect(wait(3, true)).rejects.toMatchObject({
    code: 'rehearsal-failed',
    hint: expect.stringContaining('The sandbox ran OpenBao 2.4.0. Use OpenBao 2.6.2'),
  });
  expect(await wait(1, false)).toBe('id');
});

test.each([
  ['cipher: message authentication failed', 'the seal key has the ID k1, but does not decrypt this backup'],
  ['unknown key id for data', expect.stringMatching(/^the sandbox stayed sealed: .*unknown key id/)],
])('says whether the bytes of the seal key are wrong, if the log has "%s"', async (cause, message) => {
  const server = {
    node: { health: () => Promise.resolve(undefined) },
    errors: () =>
      `restore failed to get stored keys: error="invalid key: failed to decrypt keys from storage: ${cause}"`,
    hasEnded: () => false,
  } as unknown as Server;
  const waiting = waitUntilActive(server, undefined, AbortSignal.timeout(2_000), { rootKeyId: 'k1' });
  await expect(waiting).rejects.toMatchObject({ code: 'rehearsal-failed', message });
});
