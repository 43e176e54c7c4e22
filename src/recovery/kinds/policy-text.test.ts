import { expect, test } from '@jest/globals';
import { deniesSomething, namesWord } from './policy-text.ts';

test.each([
  ['path "a/*" { capabilities = ["deny"] } # see b/*/', true],
  ['path "a/*" { capabilities = ["read"] }\npath "a/b" { policy = "deny" }\npath "*/" {}', true],
  ['{"path":{"a":{"capabilities":["update"],"denied_parameters":{"ttl":[]}}}}', true],
  ['# capabilities = ["deny"]\n/* "deny" */ path "deny-list/#" { capabilities = ["read"] } // "deny"', false],
])('whether %j denies something: %j', (text, denies) => {
  expect(deniesSomething(text)).toBe(denies);
});

test('a policy names an issuer only with its whole name, and not in a comment', () => {
  expect(namesWord('path "pki/issuer/root/issue/*" {}', 'pki/issuer/root')).toBe(true);
  expect(namesWord('path "pki/issuer/root-2" {} # pki/issuer/root', 'pki/issuer/root')).toBe(false);
});
