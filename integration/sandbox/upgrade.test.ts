import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { readReport } from '../../src/api/report.ts';
import { describeAnswerDifference } from '../../src/api/upgrade-rehearsal.ts';
import { isOlder } from '../../src/base/version.ts';
import { ended, sites } from '../partial/site.ts';

const start = sites();
const TO_BAO = '--upgrade-to=/openbao/bao';
const TEAM = 'secret/{{identity.entity.metadata.team}}/*';

/** Vault drops a rule whose template yields a plus, and OpenBao from 2.6 on also one that yields a slash. */
const [ODD_TEAM, RULES] = isOlder(VERSIONS.openbao, '2.6.0')
  ? ['al+ci', `path "${TEAM}" { capabilities = ["read"] }`]
  : ['shop/web', `path "secret/*" { capabilities = ["read"] } path "${TEAM}" { capabilities = ["deny"] }`];

/** From 2.6.3 on, OpenBao refuses the whole token in place of dropping that rule. */
const REFUSES_TOKEN = !isOlder(VERSIONS.openbao, '2.6.3');

const user = (name: string, team: string): string => `
  bao write auth/userpass/users/${name} password=pw token_policies=teams
  bao write identity/entity-alias name=${name} mount_accessor=$(bao read -field=accessor sys/auth/userpass) \
    canonical_id=$(bao write -field=id identity/entity name=${name} metadata=team=${team})`;

const ORDINARY = `
  echo '${RULES}' | bao policy write teams -
  echo 'path "*" { capabilities = ["read", "list", "update"] }' | bao policy write admin -
  bao auth enable userpass; ${user('plain', 'bank')}
  bao auth enable approle; bao write auth/approle/role/admin token_policies=admin
  bao write identity/group name=staff member_entity_ids=$(bao read -field=id identity/entity/name/plain)
  bao secrets enable transit; bao write -force transit/keys/aes`;

test.concurrent('ASK-2: a move from Vault lists what differs, and a live OpenBao does as was said', async () => {
  await using vault = await start({ port: 8200, program: 'vault' });
  await using bao = await start({ port: 8210 });
  const withOddUser = `${ORDINARY}; ${user('odd', ODD_TEAM)}; bao write secret/${ODD_TEAM}/db value=confidential`;
  await vault.shell(`${withOddUser}
    bao secrets enable consul; bao write consul/roles/r consul_policies=p
    bao write transit/keys/mac type=hmac key_size=32
    echo 'path "secret/q" { capabilities = ["update"], denied_parameters = { l = ["a"] } }' | bao policy write lists -
    bao operator raft snapshot save /tmp/vault.snap`);

  const { exitCode, output } = await vault.execute('rehearse', '/tmp/vault.snap', TO_BAO, '--output=json', '--quiet');

  const result = readReport(output.slice(output.indexOf('{'), output.lastIndexOf('}') + 1))?.upgradeRehearsal;
  expect(result?.differences.map(describeAnswerDifference) ?? output).toEqual([
    expect.stringMatching(
      /^access gained: denied_parameters l of secret\/q: now allows that value in a list.*policy lists/,
    ),
    ...(REFUSES_TOKEN ? [] : [`access gained: ${TEAM}: now allows read; policy teams; affects entity odd`]),
    'does not work: secrets engine consul/: its plugin consul does not run',
    ...(REFUSES_TOKEN ? [expect.stringMatching(/^does not work: tokens: .*affects .*\bodd\b/)] : []),
    'changed: type of key transit/keys/mac: was hmac, is xchacha20-poly1305',
  ]);
  expect([exitCode, output.includes('confidential'), output.includes(ODD_TEAM)]).toEqual([46, false, false]);
  const logIn = 'bao write -field=token auth/userpass/login/odd password=pw';
  const read = `VAULT_TOKEN=$(${logIn}) bao read secret/${ODD_TEAM}/db`;
  await expect(vault.shell(read)).rejects.toThrow('permission denied');
  const live = await bao.shell(`${withOddUser}; ${read} || true`);
  expect(live).toMatch(REFUSES_TOKEN ? /Error reading secret\/[^]*Code: [45]/ : /confidential/);
});

test.concurrent('ASK-2: ordinary data passes, and without the old program nothing is called equal', async () => {
  await using site = await start({ port: 8220, program: 'vault' });
  await site.shell(ORDINARY);
  await site.backUp();

  const passed = await site.execute('rehearse', TO_BAO, '--metrics-file=/tmp/upgrade.prom');

  expect(passed).toMatchObject(ended(0, /no answer differs.*not asked: logins/s));
  expect(passed.output).not.toContain('questions of access');
  await site.shell('test ! -e /tmp/upgrade.prom');
  for (const old of ['/openbao/bao', '/nowhere']) {
    expect(await site.execute('rehearse', TO_BAO, `--server-binary=${old}`)).toMatchObject(
      ended(2, /(?=.*Rehearsed only OpenBao.*its mounts and policies work)(?=.*no answers were compared)/s),
    );
  }
});

test.concurrent('ASK-3: a rule that no question reaches is counted and named', async () => {
  await using site = await start({ port: 8240 });
  await site.shell(`echo 'path "${TEAM}" { capabilities = ["deny"] }' | bao policy write teams -`);
  await site.backUp();

  const result = await site.execute('rehearse', TO_BAO);

  expect(result).toMatchObject(
    ended(0, /left out: \d+ rules of default, teams: no entity was asked with that template/),
  );
  const [asked, all, named] =
    /(\d+) of (\d+) rules.*left out: (\d+) rules/s.exec(result.output)?.slice(1).map(Number) ?? [];
  expect(Number(asked) + Number(named)).toBe(all);
});

test.concurrent('a new program that does not start, or is no upgrade, is refused', async () => {
  await using site = await start({ port: 8230 });
  await site.backUp();
  await site.shell(`printf '#!/bin/sh\\necho OpenBao v2.0.0' >/tmp/older; chmod +x /tmp/older`);
  for (const [program, problem] of [
    ['/nowhere', /--upgrade-to: \/nowhere does not start/],
    ['/usr/bin/true', /is neither OpenBao nor Vault/],
    ['/openbao/vault', /Vault \S+ is no upgrade from OpenBao/],
    ['/tmp/older', /OpenBao 2.0.0 is no upgrade from OpenBao/],
  ] as const)
    expect(await site.execute('rehearse', `--upgrade-to=${program}`)).toMatchObject(ended(2, problem));
});
