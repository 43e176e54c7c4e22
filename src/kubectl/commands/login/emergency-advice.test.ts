import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import type { Stored } from '../../../kube/object.ts';
import { passwordAdvice, type SendRequest } from './emergency-advice.ts';

const cluster = { metadata: { namespace: 'team', name: 'bao' }, spec: {} } as Stored<OpenBaoCluster>;
const USER = 'auth/userpass/users/admin';
const INTACT = {
  'sys/auth': { 'userpass/': { type: 'userpass', accessor: 'a1' } },
  'sys/policies/acl/admin': { policy: 'all\n' },
  'sys/policies/acl/openbao-operator-emergency': { policy: 'all' },
  [USER]: { token_policies: ['admin'], token_bound_cidrs: [] },
  'identity/lookup/entity': { id: 'e1', disabled: false },
};

const adviceBy = async (send: SendRequest) => (await passwordAdvice({ typed: [] }, cluster, send)).map(String);

/** The lines after those for a new password. */
async function furtherAdvice(changes: object): Promise<string[]> {
  const paths: Record<string, object> = { ...INTACT, ...changes };
  return (await adviceBy((_method, path) => Promise.resolve({ data: paths[path] }))).slice(4);
}

test.each([
  ['nothing more for an intact user', {}, []],
  [
    'a changed policy',
    { 'sys/policies/acl/admin': { policy: 'little' } },
    [
      expect.stringContaining('may lack rights'),
      '  bao policy read openbao-operator-emergency | bao policy write admin -',
    ],
  ],
  [
    'a limit on addresses',
    { [USER]: { token_policies: ['admin'], token_bound_cidrs: ['10.0.0.0/8'] } },
    [expect.stringContaining('only from 10.0.0.0/8'), `  bao write ${USER} token_bound_cidrs=`],
  ],
  [
    'a disabled entity',
    { 'identity/lookup/entity': { id: 'e1', disabled: true } },
    [expect.stringContaining('disabled'), '  bao write identity/entity/id/e1 disabled=false'],
  ],
  [
    'the policies that the user would lose',
    { [USER]: { token_policies: ['admin', 'audit'], token_bound_cidrs: [] } },
    [expect.stringMatching(/loses these policies.*: audit$/)],
  ],
  [
    'the MFA that applies to the user',
    {
      'identity/lookup/entity': { id: 'e1', disabled: false, group_ids: ['g1'] },
      'identity/mfa/login-enforcement': {
        key_info: {
          mount: { auth_method_accessors: ['a1'] },
          type: { auth_method_types: ['userpass'] },
          entity: { identity_entity_ids: ['e1'] },
          group: { identity_group_ids: ['g1'] },
          other: { name: 'userpass', auth_method_accessors: ['a2'], identity_group_ids: ['g2'] },
        },
      },
    },
    [
      expect.stringContaining('second factor'),
      ...['mount', 'type', 'entity', 'group'].map((name) => `  bao delete identity/mfa/login-enforcement/${name}`),
    ],
  ],
])('the advice names %s', async (_what, changes, lines) => {
  expect(await furtherAdvice(changes)).toEqual(lines);
});

test.each([
  ['the typed password', 'typed', 'password: typed'],
  ['no empty password', '', ''],
])('the pasted commands set %s', async (_what, typed, expected) => {
  const paths: Record<string, object> = INTACT;
  const advice = await adviceBy((_method, path) => Promise.resolve({ data: paths[path] }));
  const bao = 'bao() { [ "$3" != password=- ] || printf "password: %s" "$(cat)"; }';
  const input = [bao, ...advice.filter((line) => line.startsWith('  ')), typed, ''].join('\n');
  expect(spawnSync('bash', { input, encoding: 'utf8' }).stdout).toBe(expected);
});

test('a failed request does not end the session', async () => {
  expect(await adviceBy(() => Promise.reject(new Error('rate limit')))).toEqual([
    'warning: cannot check the login of the user admin: rate limit',
  ]);
});
