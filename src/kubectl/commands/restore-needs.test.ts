import { expect, test } from '@jest/globals';
import { requireAllGiven } from './restore-needs.ts';

const external = { addresses: ['https://bao:8200'] };
const partial = { onlyMissing: true };
const token = { tokenSecret: 'login' };
const key = 'prod/bao/20261218T030000.000Z-scheduled-aaaaaaaa.snap';
const recent = [{ key, kind: 'scheduled', time: '2026-12-18T03:00:00Z', bytes: 1 }];

function refusalOf(given: object, status: object = {}, spec: object = { external }) {
  try {
    requireAllGiven({ typed: [] }, { metadata: { name: 'bao' }, spec, status }, given);
    return undefined;
  } catch (error) {
    const { code, message, hint } = error as { code: string; message: string; hint: string };
    return { code, lacks: message.split('; ').map((part) => part.split(/[:,]/)[0]), hint };
  }
}

const sealed = (sealType: string, more = {}) => ({ external: { sealType, ...more } });
const replaced = { clusterId: 'bbbbbbbb-1', backup: { recent, predecessor: { count: 1, backup: key, time: '' } } };

test('only external servers need a token', () => {
  expect(refusalOf({})).toMatchObject({ code: 'config', lacks: ['--token-secret'] });
  expect([refusalOf(token), refusalOf({}, {}, {}), refusalOf({ partial }, {}, {})]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});

test('one refusal names all that a partial restore of external servers lacks', () => {
  expect(refusalOf({ partial }, sealed('shamir'))).toEqual({
    code: 'config',
    lacks: ['--token-secret', '--unseal-keys-file'],
    hint: expect.stringMatching(/key token[^]*--unseal-keys-secret[^]*key keys/),
  });
  expect(refusalOf({ ...token, partial })).toMatchObject({
    code: 'restore-refused',
    lacks: ['--unseal-keys-file', 'spec.backup.rehearsal.sealSecretRef'],
  });
});

test('typed keys are enough for a Shamir seal, and no use for another', () => {
  const typed = { ...token, partial: { ...partial, typedUnsealKeys: true } };
  expect([refusalOf(typed, sealed('shamir')), refusalOf(typed)]).toEqual([undefined, undefined]);
  expect(refusalOf(typed, sealed('transit'))?.lacks).toEqual(['spec.backup.rehearsal.sealSecretRef']);
});

test('a Secret with the keys or with the seal is enough', () => {
  expect(refusalOf({ ...token, partial: { ...partial, unsealKeysSecretRef: { name: 'keys' } } })).toBeUndefined();
  const spec = { external, backup: { rehearsal: { sealSecretRef: { name: 'seal' } } } };
  expect(refusalOf({ ...token, partial }, sealed('transit'), spec)).toBeUndefined();
});

test('servers with other unseal keys than all backups need --force, and those with another seal do not', () => {
  expect(refusalOf({}, { ...replaced, ...sealed('shamir') })?.lacks).toEqual(['--token-secret', '--force']);
  expect(refusalOf({ ...token, force: true }, { ...replaced, ...sealed('shamir') })).toBeUndefined();
  expect(refusalOf(token, { ...replaced, ...sealed('transit') })).toBeUndefined();
  expect(refusalOf(token, { clusterId: 'aaaaaaaa-1', backup: { recent }, ...sealed('shamir') })).toBeUndefined();
});

test('a refusal for empty servers names the command that prints all steps', () => {
  expect(refusalOf(token, { backup: { recent }, ...sealed('shamir', { isEmpty: true }) })).toEqual({
    code: 'restore-refused',
    lacks: ['--force', 'the servers are not initialized'],
    hint: expect.stringContaining('kubectl openbao status bao'),
  });
  expect(refusalOf({ ...token, force: true }, sealed('shamir', { isEmpty: true }))).toBeUndefined();
});

test('--force is refused for the members of the operator, and for a partial restore', () => {
  expect(refusalOf({ force: true }, {}, {})).toMatchObject({
    code: 'config',
    hint: expect.stringContaining('spec.force'),
  });
  expect(refusalOf({ ...token, force: true, partial })).toMatchObject({ code: 'config', lacks: ['--force'] });
});
