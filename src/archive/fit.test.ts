import { expect, test } from '@jest/globals';
import { describeMisfit, describeSteps } from './describe-fit.ts';
import { fitOf, serverSideOf, type BackupSide, type ServerSide, type Side } from './fit.ts';

/** `yes`, the steps, or the reason; and after a slash the same for a forced restore, if that differs. */
function answer(backup: BackupSide, servers: ServerSide): string {
  const answers = [false, true].map((isForced) => {
    const fit = fitOf(backup, servers, { isForced });
    return fit.fits ? fit.steps.join('+') || 'yes' : fit.reason;
  });
  return [...new Set(answers)].join(' / ');
}

const PROGRAMS: Side[] = [
  { product: 'openbao', version: '2.4.3' },
  { product: 'openbao', version: '2.4.0-ubi' },
  { product: 'openbao', version: '2.6.2' },
  { product: 'vault', version: '1.14.8' },
  { product: 'vault', version: '2.0.1' },
  {},
];
const [NEWER, NEVER, FORK] = ['NewerVersion / yes', 'OpenBaoIntoVault', 'VaultIntoOpenBao / yes'];

/** A row for each backup, and a column for each kind of servers. */
const BY_PROGRAM = [
  ['yes', 'yes', 'yes', NEVER, NEVER, 'yes'],
  ['yes', 'yes', 'yes', NEVER, NEVER, 'yes'],
  [NEWER, NEWER, 'yes', NEVER, NEVER, 'yes'],
  [FORK, FORK, FORK, 'yes', 'yes', 'yes'],
  [FORK, FORK, FORK, NEWER, 'yes', 'yes'],
  ['yes', 'yes', 'yes', 'yes', 'yes', 'yes'],
];

const SEALS: Side[] = [
  { sealType: 'shamir', shares: '3/5', clusterId: 'a' },
  { sealType: 'shamir', shares: '3/5', clusterId: 'b' },
  { sealType: 'shamir', shares: '1/1', clusterId: 'a' },
  { sealType: 'shamir' },
  { sealType: 'static', shares: '1/1', clusterId: 'c' },
  { sealType: 'transit', shares: '3/5', clusterId: 'd' },
  { sealType: 'plugin' },
  {},
];
const [OWN, UNSURE] = ['yes / Unseal', 'yes / Restart+Unseal'];
const [KEYS, SHARES] = ['OtherUnsealKeys / Unseal', 'OtherUnsealKeys / Restart+Unseal'];
const [TO_AUTO, TO_SHAMIR] = ['OtherSealType / Restart+Migrate', 'OtherSealType / AddSeal+Restart'];
const TO_OTHER = 'OtherSealType / AddDisabledSeal+Restart+Migrate';

const BY_SEAL = [
  [OWN, KEYS, SHARES, UNSURE, TO_AUTO, TO_AUTO, TO_AUTO, 'yes'],
  [KEYS, OWN, SHARES, UNSURE, TO_AUTO, TO_AUTO, TO_AUTO, 'yes'],
  [SHARES, SHARES, OWN, UNSURE, TO_AUTO, TO_AUTO, TO_AUTO, 'yes'],
  [UNSURE, UNSURE, UNSURE, UNSURE, TO_AUTO, TO_AUTO, TO_AUTO, 'yes'],
  [TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, 'yes', TO_OTHER, 'yes', 'yes'],
  [TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_OTHER, 'yes', 'yes', 'yes'],
  [TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, 'yes', 'yes', 'yes', 'yes'],
  ['yes', 'yes', 'yes', 'yes', 'yes', 'yes', 'yes', 'yes'],
];

test('all pairs of products and versions', () => {
  expect(PROGRAMS.map((backup) => PROGRAMS.map((servers) => answer(backup, servers)))).toEqual(BY_PROGRAM);
});

test('all pairs of seals', () => {
  expect(SEALS.map((backup) => SEALS.map((servers) => answer(backup, servers)))).toEqual(BY_SEAL);
});

test.each<[BackupSide, string[] | undefined, string]>([
  [{ sealKeyId: 'k1' }, ['k1', 'k0'], 'yes'],
  [{ sealKeyId: 'k1', rootSealKeyId: 'k0' }, ['k1', 'k0'], 'yes'],
  [{ sealKeyId: 'k1', rootSealKeyId: 'k0' }, undefined, 'yes'],
  [{}, ['k1'], 'yes'],
  [{ sealKeyId: 'k1' }, ['k2'], 'SealKeyMissing / yes'],
  [{ sealKeyId: 'k1', rootSealKeyId: 'k0' }, ['k2'], 'SealKeyMissing / yes'],
  [{ sealKeyId: 'k1', rootSealKeyId: 'k0' }, ['k1'], 'RootKeyMissing'],
])('a backup with %j and servers with the keys %j: %s', (backup, sealKeyIds, expected) => {
  expect(answer(backup, { sealKeyIds })).toBe(expected);
});

test('in all pairs of both, the program comes first, and every answer has whole words', () => {
  const sides = PROGRAMS.flatMap((program, p) => SEALS.map((seal, s) => ({ ...program, ...seal, p, s })));
  for (const backup of sides) {
    for (const servers of sides) {
      const [ofProgram = '', ofSeal = ''] = [
        BY_PROGRAM[backup.p]?.[servers.p],
        BY_SEAL[backup.s]?.[servers.s],
      ];
      const answers = answer(backup, servers).split(' / ');
      expect([answers[0], answers.at(-1)]).toEqual([
        (ofProgram === 'yes' ? ofSeal : ofProgram).split(' / ')[0],
        (ofProgram === NEVER ? NEVER : ofSeal).split(' / ').at(-1),
      ]);
      expect(wordsFor(backup, servers)).not.toMatch(/undefined| {2}|: $/);
    }
  }
});

function wordsFor(backup: Side, servers: Side): string {
  const subject = { backup, servers, force: '--force' };
  const fits = [false, true].map((isForced) => fitOf(backup, servers, { isForced }));
  return fits
    .flatMap((fit) =>
      fit.fits ? describeSteps(fit.steps, subject) : Object.values(describeMisfit(fit.reason, subject)),
    )
    .join(' ');
}

test('an early Vault that unseals itself calls its seal shamir, which refuses nothing', () => {
  const servers = serverSideOf({ product: 'vault' }, { type: 'shamir', hasRecoveryKeys: true });
  expect(answer({ product: 'vault', sealType: 'transit' }, servers)).toBe('yes');
});
