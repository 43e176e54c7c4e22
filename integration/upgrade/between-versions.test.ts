import { test } from '@jest/globals';
import { tokenIssuer } from '../servers/identities.ts';
import { casePlayer, rule, type UpgradeCase, WITH_DUPLICATE } from './case.ts';

const OF_OPENBAO = { from: 'openbao24', to: 'openbao26' } as const;
const OF_VAULT = { from: 'vault119', to: 'vault' } as const;
const ACROSS_NAMESPACES = 'unsafe_cross_namespace_identity = true';

const TEAM = 'secret/{{identity.entity.metadata.team}}/*';
const READ_OF_TEAM = 'as_u bao read secret/shop/web/db';
const DENIED = 'Code: 403';

const JOB = await tokenIssuer().sign({ sub: 'job', aud: 'bao', project: 'shop/web', exp: 2 ** 32 });
const JWT = `
  bao auth enable jwt; echo '${tokenIssuer().publicKey}' | bao write auth/jwt/config jwt_validation_pubkeys=-
  project="{{identity.entity.aliases.$(bao read -field=accessor sys/auth/jwt).metadata.project}}"
  role() {
    echo '{"role_type": "jwt", "user_claim": "sub", "bound_audiences": "bao", "claim_mappings": {"project": "project"},
      "token_policies": "'$2'"}' | bao write auth/jwt/role/$1 -
  }`;
const CEL_ROLE = {
  bound_audiences: ['bao'],
  cel_program: { expression: 'pb.Auth{policies: ["p", "q"], alias: logical.Alias{name: "job"}}' },
};
const OF_PROJECT = rule("secret/'$project'/*", 'read');

const SSH = `bao secrets enable ssh; bao write ssh/config/ca generate_signing_key=true key_type=ed25519
  policy p '${rule('ssh/sign/r', 'update')}'`;
const SSH_ROLE = `"key_type": "ca", "allow_user_certificates": true,
  "allowed_users": "{{identity.entity.metadata.logins}}", "allowed_users_template": true`;
/** Makes a key in OpenSSH's form, which the server prints for a CA. */
const sshKey = (type: string): string =>
  `bao secrets enable -path=own ssh; bao write own/config/ca generate_signing_key=true ${type}`;
const SIGN = 'as_u bao write ssh/sign/r public_key="$(bao read -field=public_key own/config/ca)"';

const PKI = `bao secrets enable pki; bao write pki/root/generate/internal common_name=ca key_type=ec ttl=700h
  policy p '${rule('pki/*', 'update')}'`;
const PKI_ROLE = `bao write pki/roles/r ttl=1h allowed_domains='{{identity.entity.metadata.domain}}' \\
  allowed_domains_template=true allow_glob_domains=true`;
const CSR = `bao secrets enable -path=own pki
  bao write -field=csr own/intermediate/generate/internal common_name=a.shop.test key_type=ec >/tmp/any.csr`;

const STAFF_IN_NAMESPACE = `
  bao namespace create t; bao secrets enable -namespace=t kv; bao write t/kv/a value=confidential
  echo '${rule('kv/a', 'read')}' | bao policy write -namespace=t r -
  person team=a
  entity=$(bao read -field=id identity/entity/name/entity-of-u)
  staff=$(bao write -field=id identity/group name=staff member_entity_ids=$entity)
  bao write t/identity/group name=readers member_group_ids=$staff policies=r`;

const CASES: Record<string, UpgradeCase> = {
  'a duplicate attribute': {
    ...OF_VAULT,
    setUp: WITH_DUPLICATE,
    printed: /^does not work: policy p: .*already set/,
    probe: ['as_u bao read secret/a', 'succeeded', 'Code: 500'],
  },
  'a template yields a plus': {
    ...OF_VAULT,
    setUp: `person team=al+ci; policy p '${rule(TEAM, 'read')}'`,
    printed: /^access lost: secret\/\{\{.*: now denies read; policy p; affects .*\bu\b.*\n.*yields \+ or \*\. BEFORE/,
    probe: ['as_u bao read secret/al+ci/db', 'succeeded', DENIED],
  },
  'an audit file is executable': {
    ...OF_VAULT,
    setUp: 'bao audit enable file file_path=/var/tmp/executable.log mode=0755',
    printed: /^does not work: audit device file\/: .*executable/,
    probe: ['VAULT_MAX_RETRIES=0 bao read secret/a', 'succeeded', 'Code: 50'],
  },
  'the template of an SSH role for hosts yields a *': {
    ...OF_VAULT,
    setUp: `${SSH}; ${sshKey('key_type=ed25519')}; person 'hosts=*.web.test'
      bao write ssh/roles/r key_type=ca allow_host_certificates=true allow_bare_domains=true \\
        allowed_domains='{{identity.entity.metadata.hosts}}' allowed_domains_template=true`,
    printed: /^access lost: certificate role ssh\/roles\/r: now denies a certificate for its own name/,
    probe: [`${SIGN} cert_type=host 'valid_principals=*.web.test'`, 'succeeded', 'wildcards are not allowed'],
  },
  'a role has a setting that the new version lacks': {
    from: 'vault',
    to: 'openbao26',
    setUp: `${PKI}; bao write pki/roles/plain allow_any_name=true
      bao write pki/roles/r allow_any_name=true serial_number_source=json`,
    printed: /^changed: serial_number_source of pki\/roles\/r: the new version ignores it\n.*BEFORE the upgrade/,
    probe: ['bao read -field=serial_number_source pki/roles/r', 'succeeded', 'not present'],
  },
  'a mount has a tuning that the new version lacks': {
    from: 'vault',
    to: 'openbao26',
    setUp: `bao secrets enable -path=app kv; bao write sys/mounts/app/tune trim_request_trailing_slashes=true`,
    printed: /^changed: trim_request_trailing_slashes of sys\/mounts\/app\/tune: the new version ignores it/,
    probe: ['bao read -field=trim_request_trailing_slashes sys/mounts/app/tune', 'succeeded', 'not present'],
  },
  'the policies of a role in CEL are named as left out': {
    ...OF_OPENBAO,
    setUp: `${JWT}; role plain default; bao write secret/shop/x/y/db value=confidential
      policy p '${rule('secret/shop/+/y', 'list')}'; policy q '${rule('secret/shop/*', 'read')}'
      echo '${JSON.stringify(CEL_ROLE)}' | bao write auth/jwt/cel/role/c -`,
    printed: /left out: the policies that auth\/jwt\/cel\/role\/c gives to a login\n/,
    exitCode: 0,
    probe: [
      `VAULT_TOKEN=$(bao write -field=token auth/jwt/cel/login role=c jwt=${JOB}) bao list secret/shop/x/y/`,
      'succeeded',
      DENIED,
    ],
  },
  'a parameter that takes no list changes nothing': {
    ...OF_VAULT,
    setUp: `user; bao secrets enable ssh
      policy p 'path "ssh/roles/r" { capabilities = ["update"], allowed_parameters = { key_type = ["ca"] } }'`,
    printed: /^no answer differs in a real request\n\s*stops nothing/,
    exitCode: 0,
    probe: ['as_u bao write ssh/roles/r key_type=ca key_type=ca', DENIED, 'Code: 400'],
  },
  'a template yields a slash': {
    ...OF_OPENBAO,
    setUp: `person team=shop/web; policy p '${rule(TEAM, 'read')}'`,
    printed:
      /^access lost: .*now denies read; policy p; .*\n.*a slash\. AFTER .*allow_slashes_in_identity_templates=true/,
    probe: [READ_OF_TEAM, 'succeeded', DENIED],
    remedy: 'bao policy read p | bao write sys/policies/acl/p policy=- allow_slashes_in_identity_templates=true',
  },
  'a deny with a slash in its template is dropped': {
    ...OF_OPENBAO,
    setUp: `person team=shop/web; policy p '${rule('secret/*', 'read')}${rule(TEAM, 'deny')}'`,
    printed: /^access gained: .*now allows read; policy p; .*\n.*a slash\. BEFORE the upgrade/,
    probe: [READ_OF_TEAM, DENIED, 'succeeded'],
    remedy: 'bao write identity/entity/name/entity-of-u metadata=team=shop',
  },
  'a template yields a slash and a plus': {
    ...OF_OPENBAO,
    setUp: `bao write secret/shop/c++/db value=confidential; person team=shop/c++; policy p '${rule(TEAM, 'read')}'`,
    printed:
      /^access lost: .*\n.*allow_slashes_in_identity_templates=true and allow_wildcards_in_identity_templates=true/,
    probe: ['as_u bao read secret/shop/c++/db', 'succeeded', DENIED],
    remedy: `bao policy read p | bao write sys/policies/acl/p policy=- \\
      allow_slashes_in_identity_templates=true allow_wildcards_in_identity_templates=true`,
  },
  'a dropped rule had only a limit on parameters': {
    ...OF_OPENBAO,
    setUp: `person team=shop/web; policy p '${rule('secret/*', 'update')}
      path "${TEAM}" { capabilities = ["update"], denied_parameters = { admin = [] } }'`,
    printed: /^access gained: secret\/\{\{.*: now allows what the limits of this rule forbid; .*\n.*a slash\. BEFORE/,
    probe: ['as_u bao write secret/shop/web/db admin=1', DENIED, 'succeeded'],
  },
  'a dropped rule had lifted a limit on parameters': {
    ...OF_OPENBAO,
    setUp: `person team=shop/web; policy p '${rule(TEAM, 'update')}
      path "secret/*" { capabilities = ["update"], allowed_parameters = { note = [] } }'`,
    printed: /^access lost: secret\/\{\{.*: now denies what the limits of another rule forbid; .*\n.*a slash\. AFTER/,
    probe: ['as_u bao write secret/shop/web/db password=1', 'succeeded', DENIED],
  },
  'a rule allows endpoints that are gone, among others': {
    from: 'vault',
    to: 'openbao26',
    setUp: `user; policy p '${rule('sys/internal/counters/*', 'read')}'`,
    printed:
      /^no answer differs, but some endpoints are gone\n.*no client needs these of sys\/internal\/counters\/\*: /,
    exitCode: 0,
    probe: ['as_u bao read sys/internal/counters/config', 'succeeded', 'No value found'],
  },
  'another rule decides about a list': {
    ...OF_OPENBAO,
    setUp: `user; policy p '${rule('secret/+/web', 'list')}${rule('secret/*', 'read')}'`,
    printed:
      /^access lost: secret\/\+\/web\/: now denies list; as in LIST secret\/\+\/web; .*\n.*add a rule for the path/,
    probe: ['as_u bao list secret/shop/web/', 'succeeded', DENIED],
    remedy: `policy p "$(bao policy read p)"'\n${rule('secret/+/web/', 'list')}'`,
  },
  'the roles of an auth method can no longer be listed': {
    ...OF_OPENBAO,
    setUp: `user; bao auth enable approle; bao write -force auth/approle/role/a
      policy p '${rule('auth/+/role', 'list')}${rule('auth/+/role/+', 'read')}'`,
    printed:
      /^access lost: auth\/\+\/role\/: now denies list; as in LIST auth\/approle\/role; policy p; affects login u/,
    probe: ['as_u bao list auth/approle/role', 'succeeded', DENIED],
    remedy: `policy p "$(bao policy read p)"'\n${rule('auth/+/role/', 'list')}'`,
  },
  'a list where nothing is mounted changes nothing': {
    ...OF_OPENBAO,
    setUp: `user; policy p '${rule('gone/*', 'list')}${rule('gone/+/private', 'deny')}'`,
    printed: /^no answer differs in a real request\n\s*stops nothing/,
    exitCode: 0,
    probe: ['as_u bao list gone/a/private/', DENIED, 'No value found'],
  },
  'the template of an SSH role yields a list': {
    ...OF_OPENBAO,
    setUp: `${SSH}; ${sshKey('key_type=ed25519')}; person logins=deploy,web
      echo '{${SSH_ROLE}}' | bao write ssh/roles/r -`,
    printed: /^access lost: certificate role ssh\/roles\/r: now denies .*\n.*a comma\. AFTER/,
    probe: [`${SIGN} valid_principals=deploy`, 'succeeded', 'forbidden value'],
    remedy: `echo '{${SSH_ROLE}, "allow_commas_in_identity_templates": true}' | bao write ssh/roles/r -`,
  },
  'the same for an SSH role that takes only RSA keys': {
    ...OF_OPENBAO,
    setUp: `${SSH}; ${sshKey('key_type=rsa key_bits=2048')}; person logins=deploy,web
      echo '{${SSH_ROLE}, "allowed_user_key_lengths": {"rsa": 2048}}' | bao write ssh/roles/r -`,
    printed: /^access lost: certificate role ssh\/roles\/r: now denies /,
    probe: [`${SIGN} valid_principals=deploy`, 'succeeded', 'forbidden value'],
  },
  'an SSH role signs without naming a user': {
    from: 'vault',
    to: 'openbao26',
    setUp: `${SSH}; ${sshKey('key_type=ed25519')}; user
      bao write ssh/roles/r key_type=ca allow_user_certificates=true allowed_users='*'`,
    printed: /^access gained: certificate role ssh\/roles\/r: now allows a certificate without naming a user/,
    probe: [SIGN, 'Code: 400', 'succeeded'],
  },
  'the template of a PKI role yields a glob': {
    ...OF_OPENBAO,
    setUp: `${PKI}; person 'domain=*.shop.test'; ${PKI_ROLE} key_type=ec`,
    printed: /^access lost: certificate role pki\/roles\/r: now denies .*\n.*a \*\. AFTER/,
    probe: ['as_u bao write pki/issue/r common_name=a.shop.test', 'succeeded', 'not allowed by this role'],
    remedy: `${PKI_ROLE} key_type=ec allow_globs_in_identity_templates=true`,
  },
  'the same for a PKI role that only signs': {
    ...OF_OPENBAO,
    setUp: `${PKI}; ${CSR}; person 'domain=*.shop.test'; ${PKI_ROLE} key_type=any`,
    printed: /^access lost: certificate role pki\/roles\/r: now denies /,
    probe: ['as_u bao write pki/sign/r csr=@/tmp/any.csr', 'succeeded', 'not allowed by this role'],
  },
  'the same for the URIs of a PKI role': {
    ...OF_OPENBAO,
    setUp: `${PKI}; person 'app=shop/*'
      bao write pki/roles/r ttl=1h key_type=ec allowed_uri_sans='spiffe://{{identity.entity.metadata.app}}' \\
        allowed_uri_sans_template=true`,
    printed: /^access lost: certificate role pki\/roles\/r: now denies a certificate for its own URI/,
    probe: ['as_u bao write pki/issue/r common_name=localhost uri_sans=spiffe://shop/a', 'succeeded', 'Code: 400'],
  },
  'a group has a member from another namespace': {
    ...OF_OPENBAO,
    config: ACROSS_NAMESPACES,
    setUp: STAFF_IN_NAMESPACE,
    printed: /^(does not work|access lost): .*(staff|readers)/,
    probe: ['as_u bao read t/kv/a', 'succeeded', DENIED],
  },
  'what a restart loses too is named as not asked': {
    from: 'openbao26',
    to: 'openbao26',
    config: ACROSS_NAMESPACES,
    // A server loads namespaces in random order, and drops a member that it has not loaded, as of a sealed one.
    setUp: `key=$(bao write -field=key_shares sys/namespaces/t seal='seal "shamir" { shares = 1, threshold = 1 }')
      bao write sys/namespaces/t/unseal key=$(echo $key | tr -d '[]')
      until bao read t/sys/mounts; do sleep 0.2; done
      bao write identity/group name=readers member_entity_ids=$(bao write -field=id t/identity/entity name=u)`,
    printed: /^no answer differs.*not asked: [^\n]*members of a group from another namespace/s,
    exitCode: 0,
    probe: ['bao read -field=member_entity_ids identity/group/name/readers', '.', '[]'],
  },
  'an audit device has a format that is gone': {
    from: 'vault',
    to: 'openbao26',
    setUp: 'bao audit enable -path=xml file file_path=discard format=jsonx',
    printed: /^does not work: audit device xml\//,
    probe: ['VAULT_MAX_RETRIES=0 bao read secret/a', 'succeeded', 'Code: 50'],
  },
  'the policies of two LDAP groups meet only at the login': {
    ...OF_OPENBAO,
    setUp: `policy wide '${rule('secret/*', 'list')}'; policy narrow '${rule('secret/+/private', 'deny')}'
      bao auth enable ldap; for name in wide narrow; do bao write auth/ldap/groups/$name policies=$name; done`,
    printed: /^access gained: secret\/\+\/private\/: now allows list; .*affects .*narrow with .*wide/,
    // The token that a member of both gets.
    probe: [
      'VAULT_TOKEN=$(bao token create -field=token -policy=wide -policy=narrow) bao list secret/shop/private',
      DENIED,
      'succeeded',
    ],
  },
  'the policies of an LDAP user meet those of a group': {
    ...OF_OPENBAO,
    setUp: `policy wide '${rule('secret/*', 'list')}'; policy narrow '${rule('secret/+/private', 'deny')}'
      bao auth enable ldap; bao write auth/ldap/groups/staff policies=wide
      bao write auth/ldap/users/anna groups=staff policies=narrow`,
    printed: /^access gained: secret\/\+\/private\/: now allows list; .*affects .*staff with .*anna/,
    probe: [
      'VAULT_TOKEN=$(bao token create -field=token -policy=wide -policy=narrow) bao list secret/shop/private',
      DENIED,
      'succeeded',
    ],
  },
  'a job has last logged in with another role': {
    ...OF_OPENBAO,
    setUp: `${JWT}; policy release '${OF_PROJECT}'; role release release; role test default`,
    printed: /^access lost: secret\/\{\{.*project\}\}\/\*: now denies read; policy release; affects .*\bjob\b/,
    probe: [
      `as_job release ${JOB} bao read secret/shop/web/db && as_job test ${JOB} bao token lookup`,
      'succeeded',
      DENIED,
    ],
  },
  'a rule allows an endpoint that is gone': {
    ...OF_OPENBAO,
    setUp: `user; policy p '${rule('sys/revoke/secret/*', 'update')}'`,
    printed: /^access lost: sys\/revoke\/secret\/\*: the new version has no sys\/revoke\/\*; .*\n.*sys\/leases\//,
    probe: ['as_u bao write -force sys/revoke/secret/a', 'succeeded', 'Code: 404'],
  },
};

test.concurrent.each(Object.entries(CASES))('ASK-2, ASK-3: %s', casePlayer(CASES));
