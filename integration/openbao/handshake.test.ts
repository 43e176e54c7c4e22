import tls from 'node:tls';
import { expect, test } from '@jest/globals';
import { KEY_EXCHANGES } from '../../src/base/network.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import type { ClientOptions } from '../../src/openbao/route.ts';
import { LocalServer } from '../servers/local-server.ts';
import { OpenBaoServer } from '../servers/openbao.ts';

async function healthAt(address: string, options: ClientOptions): Promise<unknown> {
  const node = new OpenBaoNode({ timeout: 10_000, ...options }, address);
  return node.health().finally(() => node.close());
}

/** Only while the server starts does Node offer that exchange by default, for the clients of the harness. */
async function startWith(exchange: string): Promise<OpenBaoServer> {
  const usual = tls.DEFAULT_ECDH_CURVE;
  tls.DEFAULT_ECDH_CURVE = KEY_EXCHANGES.ecdhCurve;
  try {
    return await OpenBaoServer.start({ tls: true, listener: { tls_key_exchange_preferences: [exchange] } });
  } finally {
    tls.DEFAULT_ECDH_CURVE = usual;
  }
}

// OpenBao before 2.7 ignores the setting.
test.each(['SecP256r1MLKEM768', 'SecP384r1MLKEM1024', 'MLKEM1024', 'CurveP521'])(
  'a listener that demands the key exchange %s is reached with each kind of trust',
  async (exchange) => {
    await using server = await startWith(exchange);
    const { pem } = await authority();
    for (const trust of [{ ca: pem }, { extraCas: [pem] }, { skipVerify: true }])
      expect(await healthAt(server.addresses[0] ?? '', trust)).toMatchObject({ sealed: false });
  },
);

test('a refused handshake is not taken for plain HTTP', async () => {
  const { pem } = await authority();
  await using server = await LocalServer.start((_request, response) => response.end(), {
    tls: { maxVersion: 'TLSv1.2', requestCert: true, rejectUnauthorized: true },
  });
  await expect(healthAt(server.address, { ca: pem })).rejects.toThrow('may demand a client certificate');
});

test('only a listener without TLS gets the advice to use http://', async () => {
  await using server = await OpenBaoServer.start();
  await expect(healthAt((server.addresses[0] ?? '').replace('http:', 'https:'), {})).rejects.toMatchObject({
    message: expect.stringContaining('does not speak TLS'),
    hint: expect.stringContaining('http://'),
  });
});
