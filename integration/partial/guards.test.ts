/** What a partial restore refuses, and what it leaves alone. */
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Namespace } from '../../src/reader/testing/namespace.ts';
import { Storage } from '../../src/reader/testing/storage.ts';
import { SEAL } from '../printed/shell.ts';
import { until } from '../servers/until.ts';
import { ended, sites } from './site.ts';

const start = sites();
const RESTORED = ended(0, /^Restored: /m);

test.concurrent(
  'PARTIAL-3: a mount that exists is put back only by name, and never without a live key or revocation',
  async () => {
    await using site = await start({ port: 8200, seal: SEAL });
    await site.shell(`for type in transit pki ssh; do bao secrets enable $type; done
    bao write secret/changed value=old; bao write secret/deleted value=old; bao write -f transit/keys/app
    bao write pki/root/generate/internal common_name=ca key_type=ec ttl=100h
    bao write pki/roles/any allow_any_name=true key_type=ec ttl=1h`);
    const backup = await site.backUp();
    await site.shell(`bao write secret/changed value=new; bao delete secret/deleted; bao write secret/later value=new
    bao write transit/keys/app/config deletion_allowed=true; bao delete pki/roles/any
    bao write pki/key/default key_name=new`);
    expect(await site.execute('restore', backup, '--only-missing')).toEqual(
      ended(0, /Nothing to restore[^]*not compared/),
    );
    expect(await site.execute('restore', backup, '--only=secret/', '--yes')).toEqual(
      ended(41, /secret\/: it is not lost[^]*--reset/),
    );
    const reset = ['restore', backup, '--reset=secret/', '--reset=transit', '--reset=pki', '--reset=ssh'];

    const late = await site.interrupted('the current data is in', 'bao write secret/unseen value=new', ...reset);
    expect(late).toEqual(ended(41, /nothing was restored: the live data has changed since the plan/));
    expect(await site.execute(...reset)).toEqual(
      ended(0, /secret\/ still.*disappear: 2, that change back: 1, that return: 1/),
    );
    expect(JSON.parse(await site.shell('bao list -format=json secret'))).toEqual(['changed', 'deleted']);

    await site.shell(`bao write -f transit/keys/app/rotate; bao write ssh/config/ca key_type=ed25519
    bao write pki/revoke serial_number=$(bao write -field=serial_number pki/issue/any common_name=a)
    bao write pki/keys/generate/internal key_type=ec`);
    const refused = await site.execute(...reset, '--allow-lost-writes');
    expect(refused).toEqual(ended(41, /pki\/: it has revocations/));
    for (const mount of ['transit', 'ssh', 'pki']) expect(refused.output).toContain(`${mount}/: it has private keys`);
    expect(await site.shell('bao read -field=latest_version transit/keys/app')).toBe('2');
  },
);

test.concurrent('PARTIAL-7: a repeated restore changes nothing, and only --reset discards later writes', async () => {
  await using site = await start({ port: 8600, seal: SEAL });
  await site.shell('bao write secret/db value=old; bao secrets enable -path=app kv; bao write app/db value=old');
  const backup = await site.backUp();
  await site.shell('bao secrets disable app; bao write secret/db value=wrong');
  const only = ['restore', backup, '--only=app', '--only=secret'];
  expect(await site.execute(...only)).toEqual(ended(41, /secret\/: it is not lost/));
  const first = ['restore', backup, '--only=app', '--reset=secret'];
  // A refusal is no earlier run, although the mount has changed since.
  const late = await site.interrupted('the current data is in', 'bao write secret/db value=worse', ...first);
  expect(late.exitCode).toBe(41);
  expect(await site.execute(...first)).toEqual(ended(0, /DISCARDS the changes to secret\/ .*1 changed/));

  const values = () => site.shell('for name in app secret; do bao read -field=value $name/db; done');
  await site.shell('for name in app secret; do bao write $name/db value=later; done');
  expect(await site.execute(...only)).toEqual(ended(0, /Nothing to restore[^]*app\/ is back already/));
  // By now latest is the backup that ended the first run.
  expect(await site.execute('restore', 'latest', '--only=app')).toEqual(ended(41, /is not lost[^]*--reset/));
  expect(await values()).toBe('laterlater');

  const { output } = await site.execute('restore', backup, '--reset=app');
  expect(await values()).toBe('oldlater');
  const [, holder = ''] = /The pre-restore backup (\w+) has them/.exec(output) ?? [];
  const killed = await site.interrupted(
    'waiting for every',
    'kill -KILL $EXECUTOR_PID',
    'restore',
    holder,
    '--reset=app',
  );
  expect(killed.exitCode).toBe(137);
  await until('it serves', () => site.shell('bao write app/newest value=1'));
  expect(await values()).toBe('laterlater');
  expect(await site.execute('restore', holder, '--only=app')).toEqual(ended(41, /is not lost[^]*--reset/));
  expect(await site.shell('bao read -field=value app/newest')).toBe('1');

  const file = join(dirname(site.servers[0].file), backup);
  const alone = await site.servers[0].execute(
    'restore',
    file,
    '--only=app',
    '--dry-run',
    `--seal-file=${site.servers[0].file}`,
  );
  expect(alone).toEqual(ended(41, /is not lost[^]*--reset/));
});

test.concurrent(
  'a login that comes back alone names what it lacks, and its MFA and OIDC key come back too',
  async () => {
    await using site = await start({ port: 8300, seal: SEAL });
    const method = await site.shell(`{ bao auth enable userpass; accessor=$(bao read -field=accessor sys/auth/userpass)
    for user in retired app; do
      bao write auth/userpass/users/$user password=old token_policies=oidc
      id=$(bao write -field=id identity/entity name=$user)
      bao write identity/entity-alias name=$user canonical_id=$id mount_accessor=$accessor
    done
    bao write identity/entity/name/retired disabled=true; bao write identity/group name=stays member_entity_ids=$id
    bao write identity/oidc/key/k allowed_client_ids=*; bao write identity/oidc/role/r key=k
    echo 'path "identity/oidc/token/r" { capabilities = ["read"] }' | bao policy write oidc -
    VAULT_TOKEN=$(bao write -field=token auth/userpass/login/app password=old) \\
      bao read -field=token identity/oidc/token/r >/tmp/jwt
    method=$(bao write -field=method_id identity/mfa/method/totp issuer=us); bao secrets enable totp
    url=$(bao write -field=url identity/mfa/method/totp/admin-generate method_id=$method entity_id=$id)
    bao write totp/keys/app url=$url
    bao write identity/mfa/login-enforcement/all mfa_method_ids=$method auth_method_accessors=$accessor
    bao write auth/token/roles/ci orphan=true; } >/dev/null 2>&1; printf $method`);
    const backup = await site.backUp();
    await site.shell(`bao auth disable userpass; bao delete auth/token/roles/ci
    for path in mfa/login-enforcement/all mfa/method/totp/${method} entity/name/app entity/name/retired \\
      oidc/role/r oidc/key/k
    do bao delete identity/$path; done; bao write identity/group/name/stays policies=later`);

    // OpenBao 2.6.2 leaves a deleted enforcement in its storage.
    expect(await site.execute('restore', backup, '--only=auth/userpass', '--dry-run')).toEqual(
      ended(
        0,
        /without 2 entities, 2 aliases, [12] MFA setting[^]*can log in: identity\/entity\/name\/retired[^]*Dry run/,
      ),
    );
    expect(await site.execute('restore', backup, '--only=auth/userpass')).toEqual(
      ended(41, /retired is gone, and no longer restricts auth\/userpass\/[^]*would not hold/),
    );
    expect(await site.shell('bao auth list')).not.toContain('userpass');
    expect(await site.execute('restore', backup, '--only-missing')).toEqual(RESTORED);

    const logIn = (code: string) => site.shell(`bao write -mfa=${method}:${code} auth/userpass/login/app password=old`);
    await expect(logIn('000000')).rejects.toThrow('permission denied');
    expect(await logIn('$(bao read -field=code totp/code/app)')).toMatch(/identity_policies +\["later"\]/);
    await site.shell('bao write identity/oidc/introspect token=@/tmp/jwt | grep true; bao read auth/token/roles/ci');
  },
);

test.concurrent(
  'a backup of another cluster, product or later version, or with a damaged entry, changes nothing',
  async () => {
    const key = Buffer.alloc(32, 1);
    const seal = `seal "static" { current_key_id = "k", current_key = "${key.toString('hex')}" }`;
    await using site = await start({ port: 8400, seal });
    await using other = await start({ port: 8410, seal });
    await using vault = await start({ port: 8420, program: 'vault' });
    const at = (name: string) => join(dirname(site.servers[0].file), name);
    await site.shell('bao write secret/damaged value=old');
    const own = await Storage.open([await readFile(at(await site.backUp()))], key);
    await site.shell('bao secrets disable secret');
    await other.shell(`bao operator raft snapshot save ${at('other.snap')}`);
    own.entries.get(own.paths().find((path) => path.endsWith('/damaged')) ?? '')?.fill(0, 20, 24);
    await writeFile(at('damaged.snap'), own.snapshot());
    own.put('core/versions/9.0.0', '{}');
    await writeFile(at('later.snap'), own.snapshot());

    const restore = (backup: string) => site.execute('restore', backup, '--only=secret');
    for (const backup of [await other.backUp(), at('other.snap')])
      expect(await restore(backup)).toEqual(ended(41, /nothing was restored: .*is of cluster/));
    expect(await restore(await vault.backUp())).toEqual(ended(41, /nothing was restored: .*made by Vault/));
    expect(await restore(at('later.snap'))).toEqual(ended(41, /nothing was restored: .*made by OpenBao 9/));
    expect(await restore(at('damaged.snap'))).toEqual(ended(17, /an entry of secret\/[^]*Nothing was restored/));
    expect(await site.shell('bao secrets list')).not.toContain('secret/');
  },
);

test.concurrent('PARTIAL-10: a mount whose plugin does not run is back, and that is no success', async () => {
  const key = Buffer.alloc(32, 1);
  await using site = await start({
    port: 8700,
    seal: `seal "static" { current_key_id = "k", current_key = "${key.toString('hex')}" }`,
  });
  const at = (name: string) => join(dirname(site.servers[0].file), name);
  const own = await Storage.open([await readFile(at(await site.backUp()))], key);
  new Namespace(own).mount('mounts', 'own/', 'own', { plugin_version: 'v1.0.0' });
  own.put('core/plugin-catalog/secret/own/v1.0.0', '{"name":"own","type":3,"version":"v1.0.0","command":"gone"}');
  await writeFile(at('plugin.snap'), own.snapshot());
  expect(await site.execute('restore', at('plugin.snap'), '--only=own')).toEqual(
    ended(42, /the data is back, but the plugin of own\/ does not run/),
  );
  expect(await site.shell('bao secrets list')).toContain('own/');
});

test.concurrent('the current unseal keys are enough after a rekey, also if the keyrings have diverged', async () => {
  await using site = await start({ port: 8500 });
  const [server] = site.servers;
  const first = await site.backUp();
  await site.shell('bao operator rotate; bao secrets enable kv; bao write kv/db value=kept');
  const discarded = await site.backUp();
  await site.execute('restore', first);
  await until('it serves', () => site.shell('bao operator rotate'));
  expect(await site.execute('restore', discarded, '--only=kv')).toEqual(RESTORED);
  expect(await site.shell('bao read -field=value kv/db')).toBe('kept');

  const backup = await site.backUp();
  await site.shell('bao secrets disable kv');
  const begun = await site.shell('bao operator rotate-keys -init -key-shares=1 -key-threshold=1');
  const rekey = `bao operator rotate-keys -nonce=${/Nonce +(\S+)/.exec(begun)?.[1]} ${server.keys.join()} >/tmp/rekeyed`;
  const during = await site.interrupted('sending', rekey, 'restore', backup, '--only=kv', '--allow-lost-writes');
  expect(during).toEqual(ended(2, /keys or the leader have changed[^]*nothing was restored: .*live data/));
  server.keys = [/Key 1: (\S+)/.exec(await site.shell('bao operator rotate; cat /tmp/rekeyed'))?.[1] ?? ''];
  expect(await site.execute('restore', backup, '--only=kv')).toEqual(RESTORED);
  await server.restart();
  await server.enter('bao operator unseal', server.keys);
  expect(await until('it serves', () => site.shell('bao read -field=value kv/db'))).toBe('kept');
});

test('the audit log goes on, and shows the requests that SECURITY.md names, and none for what came back', async () => {
  const log = '/tmp/partial-audit.log';
  await using site = await start({ port: 9400, seal: SEAL, config: 'unsafe_allow_api_audit_creation = true' });
  await site.shell('bao secrets enable -path=payroll kv; bao write payroll/db value=kept');
  const backup = await site.backUp();
  await site.shell(`bao secrets disable payroll; bao audit enable file file_path=${log}`);
  expect(await site.execute('restore', backup, '--only=payroll')).toEqual(RESTORED);

  const text = await site.shell(`cat ${log}`);
  const requests = text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as { type: string; request: { operation: string; path: string } })
    .flatMap(({ type, request }) => (type === 'request' ? `${request.operation} ${request.path}` : []));
  expect(requests).toContain('read sys/storage/raft/snapshot');
  expect(requests).toContainEqual(expect.stringMatching(/^(create|update) cubbyhole\//));
  expect(requests.filter((each) => each === 'update sys/storage/raft/snapshot')).toHaveLength(1);
  expect(requests.join()).not.toContain('payroll');
  expect(await site.shell(`bao read payroll/db; cat ${log}`)).toContain('"path":"payroll/db"');
});
