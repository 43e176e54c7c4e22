import { expect, test } from '@jest/globals';
import { rulesOfPolicy } from '../policies/policy-rules.ts';
import { type Caller, callerOf, findCallers } from './callers.ts';
import { findAnswerDifferences } from './differences.ts';
import { activeEntitiesAmong, fillTemplate } from './entities.ts';
import type { FirstInterview } from './interview.ts';
import { findMeetings } from './meetings.ts';
import { choosePathQuestions } from './path-questions.ts';
import type { StoredItem } from './stored-items.ts';
import { accountForRules } from './unasked-rules.ts';

function item(noun: string, name: string, fields: object, accessor = ''): StoredItem {
  const kind = { noun, compared: Object.keys(fields) };
  return {
    kind,
    name,
    path: name,
    mount: { namespace: '', accessor, type: accessor.replace('auth_', '') },
    fields,
  } as unknown as StoredItem;
}

function entity(name: string, accessor: string, metadata: object, more = {}): StoredItem {
  const aliases = [{ id: 'alias', name: 'Login', mount_accessor: accessor, metadata }];
  return item('entity', name, { id: name, name, aliases, ...more });
}

const staff = (...members: string[]) =>
  item('group', 'g', {
    id: 'g',
    name: 'staff',
    policies: ['staff'],
    metadata: { 'a.b': 'x/y' },
    member_entity_ids: members,
  });

const items = [
  entity('anna', 'userpass', {}, { group_ids: ['g'] }),
  entity('entity_1', 'auth_approle', { role_name: 'ci' }),
  entity('entity_2', 'k8s', { service_account_name: 'web' }),
  entity('gone', 'userpass', {}, { disabled: true }),
  item('user', 'login', { token_policies: ['own'] }, 'userpass'),
  item('role', 'ci', { token_policies: ['ci'], token_no_default_policy: true }, 'auth_approle'),
  item('role', 'web', { token_policies: ['templated'], bound_service_account_names: ['we*'] }, 'k8s'),
  item('role', 'db', { token_policies: ['templated', 'db'], bound_service_account_names: ['db'] }, 'k8s'),
  staff('anna'),
];
const entities = activeEntitiesAmong(items);

function rulesOf(policies: Record<string, string>) {
  const read = (name: string, path: string) =>
    rulesOfPolicy({ namespace: '', name, text: `path "${path}" { capabilities = ["read"] }` }) ?? [];
  return new Map(Object.entries(policies).map(([name, path]) => [name, read(name, path)]));
}

const inWords = (callers: readonly Caller[]) =>
  callers.map(({ labels, policies }) => `${labels.join()}: ${policies.join()}`);

function meetingsOf(own: StoredItem[], paths: Record<string, string>, limit?: number) {
  const rules = rulesOf(paths);
  const policies = Object.keys(paths).map((name) => ({ namespace: '', name }));
  return findMeetings(findCallers({ entities: activeEntitiesAmong(own), items: own, policies, rules }), rules, limit);
}

test('each entity has the policies of its groups and of the role that it logs in with', () => {
  const policies = ['own', 'unused'].map((name) => ({ namespace: '', name }));
  const rules = rulesOf({ templated: '{{identity.entity.id}}' });
  const callers = findCallers({ entities, items, policies, rules });
  expect(inWords([...callers, ...findMeetings(callers, rules).callers])).toEqual([
    'entity anna: default,own,staff',
    'login ci: ci',
    'login web: default',
    'role ci: ci',
    'role web: default,templated',
    'role db: db,default,templated',
    'tokens with unused: unused',
    'login web: default,templated',
  ]);
});

test('a role is asked with the entities of its mount whose policies meet its own, once for all that are alike', () => {
  const own = [
    ...['a', 'b'].map((name) => entity(name, 'jwt', { role: 'other' }, { policies: ['wide', name] })),
    entity('apart', 'jwt', {}, { policies: ['elsewhere'] }),
    entity('foreign', 'oidc', {}, { policies: ['wide'] }),
    item('role', 'pay', { token_policies: ['pay'] }, 'jwt'),
    item('role', 'bound', { token_policies: ['pay'], user_claim: 'sub', bound_subject: 'nobody' }, 'jwt'),
  ];
  const { callers } = meetingsOf(own, { wide: 'kv/*', pay: 'kv/pay/*', elsewhere: 'pki/*' });
  expect(inWords(callers)).toEqual(['entity a,entity b: a,default,pay,wide']);
});

test('groups of one mount, and the policies that a token role allows, are asked in the pairs that meet', () => {
  const paths = { 'a-wide': 'kv/*', 'a-private': 'kv/+/private', 'a-apart': 'pki/*' };
  const groups = Object.keys(paths).map((name) => item('role', name, { policies: [name] }, 'ldap'));
  const tokenRole = item('role', 'any', { allowed_policies_glob: ['a-*'] }, 'token');
  expect(inWords(meetingsOf([...groups, tokenRole], paths).callers)).toEqual([
    'role a-wide with role a-private: a-private,a-wide,default',
    'role any: a-private,a-wide,default',
  ]);
  expect(meetingsOf([...groups, tokenRole], paths, 1).leftOut).toEqual([expect.stringMatching(/^1 of 2 logins/)]);
});

test('a user of LDAP is asked with each group whose policies meet its own, and with no other user', () => {
  const paths = { wide: 'kv/*', private: 'kv/+/private', other: 'kv/other' };
  const own = [
    entity('anna', 'ldap', {}),
    item('user', 'login', { policies: ['private'] }, 'ldap'),
    item('user', 'bert', { policies: ['other'] }, 'ldap'),
    item('role', 'staff', { policies: ['wide'] }, 'ldap'),
  ];
  expect(inWords(meetingsOf(own, paths).callers)).toEqual([
    'role staff with user login: default,private,wide',
    'role staff with user bert: default,other,wide',
  ]);
});

test.each([
  [[], 'TemplateRefusedWithoutOption'],
  [['allow_slashes_in_identity_templates'], 'TemplateRefused'],
])('a token that is refused for a template is one difference, of those with that value: %j', (known, cause) => {
  const rules = rulesOf({ staff: 'kv/{{identity.groups.ids.g.metadata.a.b}}', shared: 'other' });
  const callers = [
    callerOf(['anna'], { namespace: '', tokenPolicies: ['shared'], entity: entities[0] }),
    callerOf(['bert'], { namespace: '', tokenPolicies: ['shared'] }),
  ];
  const { questions: paths } = choosePathQuestions(callers, rules);
  const answers = (answer: object, fields: string[]) => ({
    parts: [],
    items: [],
    access: new Map(paths.map((each) => [each, answer])),
    endpoints: new Map([['sys', [{ pattern: '', fields: new Map(fields.map((name) => [name, 'boolean'])) }]]]),
  });
  const before = { ...answers({ allowed: ['read'] }, known), paths, trials: [], rules };
  const option = ['allow_slashes_in_identity_templates'];
  const after = {
    ...answers({ problem: 'forbidden value' }, option),
    effects: new Map(),
    removed: new Map(),
    goneSettings: [],
  };
  expect(findAnswerDifferences([], { before, after } as never).differences).toMatchObject([
    { kind: 'Broken', cause, who: ['anna'] },
  ]);
});

test('each rule that no answered question covers is counted, and so is each field that is never asked', () => {
  const text = `path "a" { capabilities = ["read"], max_wrapping_ttl = "1h" }
    path "b" { capabilities = ["read"] } path "c/{{identity.entity.name}}" { capabilities = ["deny"] }`;
  const rules = new Map([['p', rulesOfPolicy({ namespace: '', name: 'p', text }) ?? []]]);
  const callers = findCallers({ entities: [], items: [], policies: [{ namespace: '', name: 'p' }], rules });
  const { questions: paths } = choosePathQuestions(callers, rules);
  const access = new Map(paths.map((each) => [each, each.path === 'a' ? { allowed: [] } : { problem: 'no' }]));
  expect(accountForRules({ rules, paths, trials: [], access })).toEqual({
    asked: 1,
    total: 3,
    leftOut: [
      '1 rule of p: no entity was asked with that template',
      '1 rule of p: no question was answered there',
      'max_wrapping_ttl in 1 rule of p',
    ],
  });
});

test.each([
  ['{{ identity.entity.name }}', { text: 'anna', shape: '' }],
  ['{{identity.entity.aliases.userpass.name}}', { text: 'Login', shape: 'A' }],
  ['{{identity.groups.names.staff.metadata.a.b}}', { text: 'x/y', shape: '/' }],
  ['{{identity.groups.ids.g.metadata.constructor}}', undefined],
  ['{{identity.entity.aliases.other.name}}', undefined],
])('fills %s', (template, filled) => {
  expect(fillTemplate(template, entities[0])).toEqual(filled);
});

test('the members that a group gains come before those that it loses, both by name', () => {
  const none = new Map<never, never>();
  const answers = { parts: [], access: none, endpoints: none, effects: none, removed: none, goneSettings: [] };
  const before = { ...answers, items, paths: [], trials: [], rules: none } as unknown as FirstInterview;
  expect(
    findAnswerDifferences([], { before, after: { ...answers, items: [staff('gone')] } }).differences,
  ).toMatchObject([
    { kind: 'AccessGained', subject: 'group staff', policies: ['staff'], who: ['entity gone'] },
    { kind: 'AccessLost', subject: 'group staff', policies: ['staff'], who: ['entity anna'] },
  ]);
});
