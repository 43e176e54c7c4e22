import { expect, test } from '@jest/globals';
import { namesWord } from './policy-text.ts';

test('a policy names an issuer only with its whole name, and not in a comment', () => {
  expect(namesWord('path "pki/issuer/root/issue/*" {}', 'pki/issuer/root')).toBe(true);
  expect(namesWord('path "pki/issuer/root-2" {} # pki/issuer/root', 'pki/issuer/root')).toBe(false);
});
