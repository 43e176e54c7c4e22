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
