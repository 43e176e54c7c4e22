import { send } from './http.ts';
import { jsonOf, stateOf } from './openbao-client.ts';
import { selfInit, testTrust } from './openbao-config.ts';
import { until } from './until.ts';

/**
 * Where Vault's configuration differs from OpenBao's. It has no self-initialization, and needs `disable_mlock` with
 * Raft.
 */
export const VAULT_CONFIG = { initialize: undefined, disable_mlock: true } as const;

/** Initializes a Vault with an auto seal, and sends it the requests by which an OpenBao of the tests sets itself up. */
export async function initializeVault(address: string, ca: string | undefined): Promise<void> {
  const post = async (path: string, body: unknown, headers = {}): Promise<unknown> =>
    jsonOf(await send(`${address}/v1/${path}`, { method: 'POST', body, headers, ca }), `POST ${path}`);
  const { root_token: token } = (await post('sys/init', { recovery_shares: 1, recovery_threshold: 1 })) as {
    root_token: string;
  };
  await until('Vault is active', async () => (await stateOf(address, ca)) === 'active');
  for (const { path, data } of selfInit(testTrust())) await post(path, data, { 'x-vault-token': token });
}
