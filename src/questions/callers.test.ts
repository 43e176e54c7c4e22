import { expect, test } from '@jest/globals';
import { findCallers } from './callers.ts';
import { findAnswerDifferences } from './differences.ts';
import { activeEntitiesAmong, fillTemplate } from './entities.ts';
import type { FirstInterview } from './interview.ts';
import type { StoredItem } from './stored-items.ts';

function item(noun: string, name: string, fields: object, accessor = ''): StoredItem {
  const kind = { noun, compared: Object.keys(fields) };
  return { kind, name, path: name, mount: { namespace: '', accessor }, fields } as unknown as StoredItem;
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

test('each entity has the policies of its groups and of the role that it logs in with', () => {
  const rule = { policy: 'templated', pattern: '{{identity.entity.id}}', isDeny: false, parameters: [] };
  const policies = ['own', 'unused'].map((name) => ({ namespace: '', name }));
  const { callers } = findCallers({ entities, items, policies, rules: new Map([['templated', [rule]]]) });
  expect(callers.map((caller) => `${caller.label}: ${caller.policies.join()}`)).toEqual([
    'entity anna: default,own,staff',
    'entity entity_1 (ci): ci',
    'entity entity_2 (web): default,templated',
    'role ci: ci',
    'role web: default,templated',
    'role db: db,default,templated',
    'tokens with unused: unused',
  ]);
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
  const answers = { parts: [], access: new Map() };
  const before = { ...answers, items } as unknown as FirstInterview;
  expect(findAnswerDifferences([], { before, after: { ...answers, items: [staff('gone')] } })).toMatchObject([
    { kind: 'AccessGained', subject: 'group staff', policies: ['staff'], who: ['entity gone'] },
    { kind: 'AccessLost', subject: 'group staff', policies: ['staff'], who: ['entity anna'] },
  ]);
});
