import { test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { isOlder } from '../../src/base/version.ts';
import { casePlayer, rule, type UpgradeCase, WITH_DUPLICATE } from './case.ts';

const TO_OPENBAO = { from: 'vault', to: 'openbao' } as const;
const READ = 'as_u bao read secret/a';

const CASES: Record<string, UpgradeCase> = {
  'a secrets engine without a plugin': {
    ...TO_OPENBAO,
    setUp: 'bao secrets enable consul; bao write consul/roles/r consul_policies=p',
    printed: /^does not work: secrets engine consul\/: .*\n.*BEFORE the upgrade, move off it/,
    probe: ['bao read consul/roles/r', 'succeeded', 'No value found'],
  },
  'an auth method without a plugin': {
    ...TO_OPENBAO,
    setUp: `bao auth enable github
      bao write auth/github/config organization=made-up organization_id=1 base_url=http://127.0.0.1:9/`,
    printed: /^does not work: auth method auth\/github\//,
    probe: ['bao read auth/github/config', 'succeeded', 'No value found'],
  },
  'a database connection without a plugin': {
    ...TO_OPENBAO,
    setUp: `bao secrets enable database
      bao write database/config/mongo plugin_name=mongodb-database-plugin connection_url=mongodb://127.0.0.1:9/a \\
        verify_connection=false`,
    printed: /^does not work: database connection database\/config\/mongo/,
    probe: ['bao write -force database/reset/mongo', 'succeeded', 'plugin not found'],
  },
  'an entry of the plugin catalog': {
    ...TO_OPENBAO,
    config: 'plugin_directory = "/usr/bin"',
    setUp: 'bao write sys/plugins/catalog/secret/mine command=true sha256=$(sha256sum </usr/bin/true | cut -c-64)',
    ...(isOlder(VERSIONS.openbao, '2.7.0')
      ? {
          printed: /^does not work: catalog sys\/plugins\/catalog/,
          probe: ['bao read sys/plugins/catalog', 'succeeded', 'failed to decode plugin entry'],
        }
      : {
          exitCode: 44,
          printed: /cannot load the data until you deregister the plugins mine:/,
          probe: ['bao read sys/plugins/catalog', 'succeeded', 'Code: 5'],
        }),
  },
  'one of 500 policies has a field that only Vault knows': {
    ...TO_OPENBAO,
    setUp: `user; policy p 'path "secret/a" { capabilities = ["read", "subscribe"], subscribe_event_types = ["*"] }'`,
    policies: 499,
    printed: /^does not work: policy p: .*affects login u at auth\/userpass\/\n.*correct the policy\.\n\s*asked: 5\d\d/,
    probe: [READ, 'succeeded', 'Code: 500'],
    remedy: `bao policy delete p; policy p '${rule('secret/a', 'read')}'`,
  },
  'a denied value within a list': {
    ...TO_OPENBAO,
    setUp: `user
      policy p 'path "secret/q" { capabilities = ["create", "update"], denied_parameters = { l = ["a"] } }'`,
    printed: /^access gained: denied_parameters l of secret\/q: now allows that value in a list.*\n.*BEFORE/,
    probe: ['as_u bao write secret/q l=a l=b', 'Code: 403', 'succeeded'],
    remedy: `policy p 'path "secret/q" { capabilities = ["create", "update"], denied_parameters = { l = [] } }'`,
  },
  'a key for HMAC changes its type': {
    ...TO_OPENBAO,
    setUp: 'bao secrets enable transit; bao write transit/keys/k type=hmac key_size=32',
    printed: /^changed: type of key transit\/keys\/k: was hmac, is xchacha20-poly1305/,
    probe: ['bao write transit/encrypt/k plaintext=aGk=', 'Code: 400', 'succeeded'],
  },
  'a duplicate attribute that only a variable allows': {
    from: 'vault',
    to: 'vault',
    variable: 'VAULT_ALLOW_PENDING_REMOVAL_DUPLICATE_HCL_ATTRIBUTES=true',
    setUp: WITH_DUPLICATE,
    printed: /^does not work: policy p: .*nor did it in the old sandbox/,
    probe: [READ, 'succeeded', 'Code: 500'],
  },
};

test.concurrent.each(Object.entries(CASES))('ASK-2: %s', casePlayer(CASES));
