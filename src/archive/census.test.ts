import { expect, test } from '@jest/globals';
import { Census } from './census.ts';

test.each([
  [['CustomerDatabasesProdEU1'], 1],
  [['q7GxT0aZk3LmP9wRb2YcN5vd'], 0],
  [['CustomerDatabasesProdEU1', 'q7GxT0aZk3LmP9wRb2YcN5vd'], 0],
])('a local mount with the folders %j counts as %i engine(s)', (folders, mounts) => {
  const census = new Census();
  const keys = ['core/local-mounts/id', ...folders.map((folder) => `logical/id/${folder}/secret`)];
  for (const key of keys) census.add(Buffer.from(key));
  expect(census.contents.mounts).toBe(mounts);
});

test.each([
  ['a database', ['config/db', 'role/app'], true],
  ['LDAP with a static role', ['config', 'static-role/app'], true],
  ['a database without roles', ['config/db'], false],
  ['PKI', ['config/issuers', 'role/web'], false],
  ['SSH', ['config/ca_private_key', 'roles/admin'], false],
])('whether %s reaches outside', (_what, names, expected) => {
  const census = new Census();
  for (const name of names) census.add(Buffer.from(`logical/id/${name}`));
  expect(census.reachesOutside).toBe(expected);
  census.add(Buffer.from('logical/other/a'));
  expect(census.reachesOutside).toBe(expected);
});

test.each([
  ['sys/expire/id/kubernetes/creds/app/abc', true],
  ['namespaces/a/sys/expire/id/consul/creds/app/abc', true],
  ['sys/expire/id/auth/userpass/login/anna/h0', false],
  ['sys/token/id/h0', false],
])('whether %s reaches outside is %s', (key, expected) => {
  const census = new Census();
  census.add(Buffer.from(key));
  expect(census.reachesOutside).toBe(expected);
});
