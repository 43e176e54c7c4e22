import { expect, test } from '@jest/globals';
import { Policies, restrictionIn } from './restrictions.ts';

const rule = (path: string, capabilities: string[], more = '') =>
  `path "${path}" {\n capabilities = ${JSON.stringify(capabilities)}\n ${more}\n}\n`;

test.each([
  'path "a/*" { capabilities = ["deny"] } # see b/*/',
  'path "a/*" { capabilities = ["read"] }\npath "a/b" { policy = "deny" }',
  '{"path":{"a":{"capabilities":["update"],"denied_parameters":{"ttl":[]}}}}',
  rule('a', ['deny'], 'capabilities = ["read"]'),
  rule('a', []),
  rule('a', ['read'], 'control_group = { ttl = "1h" }'),
  rule('a', ['update'], 'allowed_parameters = { ttl = ["1h"] }'),
  rule('a', ['update'], 'required_parameters = ["ttl"]'),
  rule('a', ['read'], 'min_wrapping_ttl = "1s"'),
  rule('a', ['read'], 'field_of_a_later_version = 1'),
  rule('a', ['capability-of-a-later-version']),
  `${rule('a', ['read'])} block_of_a_later_version {}`,
  'path "a" { capabilities = ["read"',
])('this policy limits: %s', (text) => {
  expect(restrictionIn(text)).toBe('limits');
});

test.each([
  '# capabilities = ["deny"]\n/* "deny" */ path "deny-list/#" { capabilities = ["read"] } // "deny"',
  '{"path":{"a":{"capabilities":["update"]}}}',
  'name = "old"\npath "a/*" { policy = "write" }',
  rule('a', ['read'], 'comment = "for now"\nexpiration = "2030-01-01T00:00:00Z"'),
  rule('a/*', ['read', 'update']) + rule('a/b', ['read']),
  '',
])('this policy only grants: %s', (text) => {
  expect(restrictionIn(text)).toBeUndefined();
});

test.each([
  ['kv/admin/*', 'kv/*', 'overrides'],
  ['kv/admin', 'kv/+', 'overrides'],
  ['kv/{{identity.entity.id}}/*', 'kv/*', 'overrides'],
  ['kv/team/keys', 'kv/{{identity.entity.name}}/*', 'overrides'],
  ['kv/*', 'kv/admin/*', undefined],
  ['kv/*', 'kv/*', undefined],
  ['kv/admin/*', 'pki/*', undefined],
])('read on %s, beside read and update on %s: %s', (lost, kept, restriction) => {
  const policies = new Policies([
    ['lost', rule(lost, ['read'])],
    ['kept', rule(kept, ['read', 'update'])],
    ['reader', rule(kept, ['read'])],
  ]);
  expect(policies.restrictionBy('Lost', { heldWith: ['kept'] })).toBe(restriction);
  expect(policies.restrictionBy('lost', { heldWith: ['reader', 'unknown'] })).toBeUndefined();
});

test('of a policy whose templates are dead, only those rules count', () => {
  const own = 'kv/{{identity.entity.aliases.auth_1.name}}/*';
  expect(restrictionIn(rule(own, ['read']) + rule('pki/*', ['deny']), 'auth_1')).toBeUndefined();
  expect(restrictionIn(rule(own, ['read']) + rule('kv/*', ['update']), 'auth_1')).toBe('overrides');
  expect(restrictionIn(rule(own, ['deny']), 'auth_1')).toBe('limits');
});
