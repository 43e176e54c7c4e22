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
});
