/** A sandbox replaces the seal of a backup, and must not read what only that seal would. */
import { expect, test } from '@jest/globals';
import { ended, sites } from '../partial/site.ts';
import { SEAL } from '../printed/shell.ts';

const start = sites();

test('a backup under a transit seal is rehearsed, although it has an unseal key that fits nothing', async () => {
  await using kms = await start({ port: 8200, seal: SEAL });
  await kms.shell('bao secrets enable transit; bao write -f transit/keys/seal');
  const [{ address, token }] = kms.servers;
  const seal = `seal "transit" { address = "${address}", token = "${token}"
    mount_path = "transit", key_name = "seal" }`;
  await using site = await start({ port: 8210, seal, config: 'raw_storage_endpoint = true' });
  // OpenBao 2.6 leaves such an entry when a namespace with its own seal rotates its keys.
  await site.shell('bao write secret/db value=kept; bao write sys/raw/core/shamir-kek value=of-a-namespace');
  await site.backUp();

  expect(await site.execute('rehearse')).toEqual(ended(0, /level [34] of 4/i));
});
