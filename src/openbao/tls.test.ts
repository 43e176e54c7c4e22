import type { PeerCertificate } from 'node:tls';
import { expect, test } from '@jest/globals';
import { KUBERNETES, render } from '../base/words.ts';
import { checkName, tlsProblemOf } from './tls.ts';

test.each([
  ['vault-0.vault-internal', 'DNS:a, DNS:*.vault-internal', true],
  ['Vault-0.Vault-Internal.', 'DNS:*.vault-internal', true],
  ['vault-internal', 'DNS:*.vault-internal', false],
  ['a.vault-0.vault-internal', 'DNS:*.vault-internal', false],
  ['vault-0.other', 'DNS:*.vault-internal', false],
  ['vault-0.vault-internal', 'DNS:*.vault-internal.example', false],
  ['vault-0.vault-internal', 'URI:*.vault-internal', false],
  ['vault-0.vault-internal', 'DNS:"a\\u002c DNS:*.vault-internal"', false],
  ['localhost', 'DNS:*', false],
  ['10.0.0.1', 'DNS:*.0.0.1', false],
])('%s matches a certificate for %s: %s', (name, subjectaltname, matches) => {
  expect(checkName(name, { subjectaltname, subject: {} } as PeerCertificate) === undefined).toBe(matches);
});

test('the error names the flag for another name only on a machine: members of the operator have no such setting', () => {
  const certificate = { subjectaltname: 'DNS:bao.example.com', subject: {} } as PeerCertificate;
  const { hint = '' } = tlsProblemOf(Object.assign(new Error(), checkName('bao-0', certificate))) ?? {};
  expect(render(hint, { ...KUBERNETES, place: 'machine' })).toContain('--tls-server-name');
  expect(render(hint, KUBERNETES)).toMatch(/^Add that name to the certificate\./);
  expect(render(hint, KUBERNETES)).not.toContain('--tls-server-name');
});
