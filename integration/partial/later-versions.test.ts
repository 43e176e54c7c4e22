/** What OpenBao has added after 2.4 comes back, and works. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { isOlder } from '../../src/base/version.ts';
import { SEAL } from '../printed/shell.ts';
import { ended, sites } from './site.ts';

const start = sites();

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const PUBLIC_KEY = publicKey.export({ type: 'spki', format: 'pem' });

function jwtOf(sub: string): string {
  const parts = [{ alg: 'RS256' }, { sub, aud: 'us', exp: Math.floor(Date.now() / 1_000) + 60 }];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${text}.${sign('sha256', Buffer.from(text), privateKey).toString('base64url')}`;
}

const ML_DSA = 'bao secrets enable transit; for n in 44 65 87; do bao write transit/keys/k$n type=mldsa-$n; done';

if (isOlder(VERSIONS.openbao, '2.7.0')) {
  test('this version has no ML-DSA', async () => {
    await using site = await start({ port: 8200, seal: SEAL });
    await expect(site.shell(ML_DSA)).rejects.toThrow('unknown key type');
  });
} else {
  test.concurrent('a recovered ML-DSA key signs, or the run fails with the command that makes it', async () => {
    await using site = await start({ port: 8200, seal: SEAL });
    await site.shell(`${ML_DSA}; bao write -field=signature transit/sign/k44 input=aGk= >/var/tmp/signature`);
    await site.backUp();
    await site.shell(`for n in 44 65 87; do bao write transit/keys/k$n/config deletion_allowed=true
      bao delete transit/keys/k$n; done`);
    const token = await site.shell(`echo 'path "transit/*" { capabilities = ["read", "update"] }' |
      bao policy write keys - >/dev/null; bao token create -policy=keys -field=token`);

    const narrow = await site.type('backup-executor recover transit/keys/k87 --yes', {
      BAO_TOKEN: token,
      VAULT_TOKEN: token,
    });
    expect(narrow).toEqual(ended(15, /cannot be used/));
    await site.shell(`${/again: (.*)$/m.exec(narrow.output)?.[1] ?? 'false'}; bao write transit/sign/k87 input=aGk=`);

    expect(await site.execute('recover', 'transit/', '--recursive', '--yes')).toEqual(
      ended(0, /mldsa-44[^]*2 transit keys written/),
    );
    const verify = 'bao write -field=valid transit/verify/k44 input=aGk= signature=@/var/tmp/signature';
    expect(
      await site.shell(`for n in 44 65; do bao write transit/sign/k$n input=aGk= >/dev/null; done; ${verify}`),
    ).toBe('true');
  });

  test.concurrent('PARTIAL-8: no login comes back without its control group', async () => {
    await using site = await start({ port: 8210, seal: SEAL });
    const factor = 'factor "second" { identity = { group_names = ["admins"], approvals = 1 } }';
    await site.shell(`bao write secret/pay value=confidential
      echo 'path "secret/*" { capabilities = ["read"] }' | bao policy write reader -
      echo 'path "secret/pay" { capabilities = ["read"]\ncontrol_group = { ttl = "1m"\n${factor} } }' |
        bao policy write four-eyes -
      bao auth enable userpass; bao write auth/userpass/users/ann password=p token_policies=reader,four-eyes
      bao auth enable approle; bao write auth/approle/role/app token_policies=reader,four-eyes`);
    const backup = await site.backUp();
    await site.shell('bao auth disable userpass; bao delete auth/approle/role/app; bao policy delete four-eyes');

    expect(await site.execute('recover', 'auth/approle/role/app', '--yes')).toEqual(ended(2, /no longer hold/));
    expect(await site.execute('restore', backup, '--only=auth/userpass')).toEqual(
      ended(41, /would not hold.*four-eyes/),
    );
    expect(await site.execute('restore', backup, '--only-missing')).toEqual(ended(0, /^Restored/m));
    const token = await site.shell('bao write -field=token auth/userpass/login/ann password=p');
    const read = await site.servers[0].shell('bao read secret/pay', token);
    expect([read.includes('wrapping_accessor'), read.includes('confidential')]).toEqual([true, false]);
  });

  test.concurrent('aliases that differ in case stay two people, where their auth method says so', async () => {
    await using site = await start({ port: 8220, seal: SEAL });
    const enable = (tuning: string) => `bao auth enable jwt; ${tuning}
      bao write auth/jwt/config jwt_validation_pubkeys="${PUBLIC_KEY}"`;
    const logIn = (sub: string) => site.shell(`bao write auth/jwt/login role=people jwt=${jwtOf(sub)}`);
    await site.shell(`${enable('bao auth tune -case-sensitive-alias jwt')}
      bao write auth/jwt/role/people role_type=jwt user_claim=sub bound_audiences=us
      for each in Bob:policies=admin bob:disabled=true Zoe:policies=admin; do name=\${each%:*}
        id=$(bao write -field=id identity/entity name=entity-$name-$(echo $name | cksum | cut -c1-4) \${each#*:})
        bao write identity/entity-alias name=$name canonical_id=$id \\
          mount_accessor=$(bao read -field=accessor sys/auth/jwt); echo $id >/var/tmp/$name.id; done`);
    const backup = await site.backUp();
    await site.shell('for name in Bob Zoe; do bao delete identity/entity/id/$(cat /var/tmp/$name.id); done');
    const stray = /^token +(\S+)/m.exec(await logIn('zoe'))?.[1];
    await logIn('Zoe');

    expect(await site.execute('restore', backup, '--only=identity')).toEqual(ended(0, /^Restored/m));
    for (const name of ['Bob', 'Zoe']) expect(await logIn(name)).toMatch(/identity_policies +\["admin"\]/);
    await expect(logIn('bob')).rejects.toThrow('permission denied');
    expect(await site.servers[0].shell('bao token lookup', stray)).not.toContain('admin');

    await site.shell(`bao auth disable jwt; ${enable('true')}`);
    expect(await site.execute('recover', 'auth/jwt/role/people', '--yes')).toEqual(
      ended(2, /case_sensitive_alias[^]*--allow-lost-restrictions/),
    );
  });

  test.concurrent('a CA comes back with the mapping of its external key, and signs', async () => {
    await using kms = await start({ port: 8240, seal: SEAL });
    await using site = await start({ port: 8230, seal: SEAL });
    const [{ address, token }] = kms.servers;
    const config = 'sys/external-keys/configs/hsm';
    await kms.shell(
      'bao secrets enable transit; bao write transit/keys/ca type=ecdsa-p256; bao write -f transit/keys/data',
    );
    await site.shell(`bao write ${config} plugin=transit address=${address} mount_path=transit token=${token}
      bao secrets enable pki; bao secrets enable transit
      bao write ${config}/keys/ca name=ca version=1; bao write -f ${config}/keys/ca/grants/pki
      bao write ${config}/keys/data name=data version=1; bao write -f ${config}/keys/data/grants/transit
      bao write pki/root/generate/kms external_key_ref=hsm:ca common_name=root ttl=24h
      bao write pki/roles/any allow_any_name=true ttl=1h
      bao write transit/keys/data type=external-key external_key_ref=hsm:data
      bao write -field=ciphertext transit/encrypt/data plaintext=aGk= >/var/tmp/ciphertext`);
    const backup = await site.backUp();
    await site.shell(`bao delete ${config}; bao secrets disable pki`);
    const issue = 'bao write pki/issue/any common_name=shop';
    const decrypt = 'bao write -field=plaintext transit/decrypt/data ciphertext=@/var/tmp/ciphertext';

    expect(await site.execute('restore', backup, '--only=pki')).toEqual(
      ended(0, /configs\/hsm\/keys\/ca[^]*^Restored/m),
    );
    expect(await site.shell(issue)).toContain('BEGIN CERTIFICATE');
    await expect(site.shell(decrypt)).rejects.toThrow();
    expect(await site.execute('compare', backup, 'live')).toEqual(
      ended(0, /--only=sys\/external-keys\/configs\/hsm\/keys\/data/),
    );
    expect(await site.execute('restore', backup, '--only-missing')).toEqual(ended(0, /^Restored/m));
    expect(await site.shell(decrypt)).toBe('aGk=');

    await site.shell('bao write transit/keys/data/config deletion_allowed=true; bao delete transit/keys/data');
    const { output } = await site.execute('compare', backup, 'live');
    expect([output.includes('--reset=transit'), output.includes(' recover ')]).toEqual([true, false]);
  });
}
