/** A partial restore gives nobody more access than the backup did, unless it has said so. */
import { describe, expect, test } from '@jest/globals';
import { SEAL } from '../printed/shell.ts';
import { ended, sites } from './site.ts';

const start = sites();

describe.each([
  { program: 'bao', port: 8200, seal: SEAL },
  { program: 'vault', port: 8300 },
] as const)('$program', (options) => {
  test.concurrent(
    'PARTIAL-8: a login does not come back without its MFA or its deny, unless that is allowed',
    async () => {
      await using site = await start(options);
      // As Terraform does: it enables the method, and writes its accessor into all that names it.
      const apply = `bao auth enable userpass; accessor=$(bao read -field=accessor sys/auth/userpass)
      bao write auth/userpass/users/app password=old token_policies=own
      bao write identity/mfa/login-enforcement/all mfa_method_ids=$(cat /tmp/method-${options.port}) \\
        auth_method_accessors=$accessor
      echo 'path "secret/{{identity.entity.aliases.'$accessor'.name}}" { capabilities = ["deny"] }' |
          bao policy write own -`;
      await site.shell(`bao write -field=method_id identity/mfa/method/totp issuer=us >/tmp/method-${options.port}
      ${apply}
      bao write sys/quotas/rate-limit/logins path=auth/userpass rate=100
      bao write identity/oidc/config issuer=https://old.example.com; bao write sys/config/cors allowed_origins=*`);
      const backup = await site.backUp();
      await site.shell(`bao auth disable userpass; ${apply}; bao auth move auth/userpass auth/new-userpass
      bao write identity/oidc/config issuer=; bao delete sys/config/cors`);

      const refused = await site.execute('restore', backup, '--only=auth/userpass');
      expect(refused).toEqual(
        ended(41, /would not hold: sys\/policies\/acl\/own, identity\/mfa\/login-enforcement\/all/),
      );
      for (const named of ['rate-limit/logins is gone', 'identity/oidc/config: this setting', 'sys/config/cors: this'])
        expect(refused.output).toContain(named);
      expect(refused.output).not.toContain('unknown kind');
      expect(await site.shell('bao auth list')).not.toMatch(/^userpass/m);

      expect(await site.execute('restore', backup, '--only-missing', '--allow-lost-restrictions')).toEqual(
        ended(0, /^Restored[^]*warning: identity\/mfa\/login-enforcement\/all has changed/m),
      );
      expect(await site.shell('bao write -field=token_policies auth/userpass/login/app password=old')).toContain('own');
    },
  );

  test.concurrent('PARTIAL-8: nor without a deny that its user or its group had', async () => {
    await using site = await start({ ...options, port: options.port + 20 });
    await site.shell(`bao auth enable userpass; for name in hr pay; do bao write secret/$name value=confidential
        echo 'path "secret/'$name'" { capabilities = ["deny"] }' | bao policy write no-$name -; done
      echo 'path "secret/*" { capabilities = ["read"] }' | bao policy write read -
      bao write auth/userpass/users/app password=old token_policies=read,no-hr
      entity=$(bao write -field=id identity/entity name=app)
      bao write identity/entity-alias name=app canonical_id=$entity \\
        mount_accessor=$(bao read -field=accessor sys/auth/userpass)
      bao write identity/group name=contractors policies=no-pay member_entity_ids=$entity`);
    const backup = await site.backUp();
    await site.shell('bao auth disable userpass; bao policy delete no-hr; bao delete identity/group/name/contractors');

    const restore = (...paths: string[]) => site.execute('restore', backup, ...paths.map((path) => `--only=${path}`));
    expect(await restore('auth/userpass')).toEqual(
      ended(41, /would not hold: identity\/group\/name\/contractors, sys\/policies\/acl\/no-hr/),
    );

    expect(await restore('auth/userpass', 'identity', 'sys/policies/acl/no-hr')).toEqual(ended(0, /^Restored/m));
    const token = await site.shell('bao write -field=token auth/userpass/login/app password=old');
    for (const name of ['hr', 'pay'])
      await expect(site.servers[0].shell(`bao read secret/${name}`, token)).rejects.toThrow('permission denied');
  });

  test.concurrent(
    'PARTIAL-9: what was removed on purpose can be left out, and logins since the loss give way',
    async () => {
      await using site = await start({ ...options, port: options.port + 10 });
      const users = 'retired leaver removed';
      await site.shell(`bao auth enable userpass; bao auth enable -local approle
      echo 'path "secret/*" { capabilities = ["read"] }' | bao policy write read -
      echo 'path "*" { capabilities = ["sudo"] }' | bao policy write breakglass -
      bao write secret/db value=kept
      bao write auth/approle/role/ci role_id=hidden-role secret_id_bound_cidrs=127.0.0.0/8 bind_secret_id=false
      for user in ${users}; do
        bao write auth/userpass/users/$user password=old token_policies=read
        bao write identity/entity-alias name=$user mount_accessor=$(bao read -field=accessor sys/auth/userpass) \\
          canonical_id=$(bao write -field=id identity/entity name=$user policies=breakglass)
      done
      bao write identity/entity/name/retired disabled=true`);
      const logIn = (user: string) => `bao write -field=token auth/userpass/login/${user} password=old`;
      const robot = 'bao write -field=token auth/approle/login role_id=hidden-role';
      const entityOf = (login: string) => `bao write -field=entity_id auth/token/lookup token=$(${login})`;
      const original = await site.shell(entityOf(robot));
      const backup = await site.backUp();
      const alias = await site.shell(
        `bao read -format=json identity/entity/name/removed | grep -m1 '"id"' | cut -d'"' -f4`,
      );
      const removed = `identity/entity-alias/id/${alias.trim()}`;
      const stray = await site.shell(`{ bao policy delete breakglass; bao delete ${removed}
        bao delete identity/entity/id/${original}
      for user in retired leaver; do bao delete identity/entity/name/$user; done; } >/dev/null; ${logIn('retired')}`);
      expect(await site.servers[0].shell('bao read -field=value secret/db', stray)).toBe('kept');
      const stop = `/tmp/stop-${options.port}`;
      await site.shell(`${robot}; (until [ -e ${stop} ]; do ${robot} || :; sleep 1; done) >/dev/null 2>&1 &`);

      const restore = (...args: string[]) => site.execute('restore', backup, '--only-missing', ...args);
      const { output: plan } = await restore('--dry-run');
      expect(plan).toContain('identity/entity/name/leaver (for leaver at auth/userpass/; policies: breakglass)');
      expect(plan).toContain(`${removed} (for removed at auth/userpass/; to identity/entity/name/removed)`);
      expect(plan).toMatch(/Deleted .*entity_.*\n.*entity_.*\n.*tokens stop working/);
      expect(plan).not.toContain('hidden-role');
      expect(await restore('--except=breakglass')).toEqual(ended(2, /The plan has sys\/policies\/acl\/breakglass/));

      const except = [removed, 'identity/entity/name/leaver'].map((path) => `--except=${path}`);
      expect(await restore(...except, '--allow-lost-writes')).toEqual(ended(0, /^Restored: 1 policy, 2 entities/m));
      await site.shell(`touch ${stop}`);
      expect(await site.shell(entityOf(robot))).toBe(original);
      await expect(site.servers[0].shell('bao read secret/db', stray)).rejects.toThrow('permission denied');
      await expect(site.shell(logIn('retired'))).rejects.toThrow('permission denied');
      for (const user of ['leaver', 'removed'])
        expect(await site.shell(`bao token lookup $(${logIn(user)})`)).not.toContain('breakglass');
    },
  );
});
