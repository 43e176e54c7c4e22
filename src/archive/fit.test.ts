import { expect, test } from '@jest/globals';
import { describeMisfit, describeSteps, describeWaived } from './describe-fit.ts';
import { type BackupSide, fitOf, type FitSide, type ServerSide, serverSideOf } from './fit.ts';

/**
 * `yes`, the steps if a restart is not enough, or the reason; and after a slash the same for a forced restore, if that
 * differs.
 */
function answer(backup: BackupSide, servers: ServerSide): string {
  const answers = [false, true].map((isForced) => {
    const fit = fitOf(backup, servers, { isForced });
    // Each forced restore has a restart, which a test of its own shows.
    return fit.fits ? fit.steps.join('+').replace(/^Restart$/, '') || 'yes' : fit.reason;
  });
  return [...new Set(answers)].join(' / ');
}

const PROGRAMS: FitSide[] = [
  { product: 'openbao', version: '2.4.3' },
  { product: 'openbao', version: '2.4.0-ubi' },
  { product: 'openbao', version: '2.6.2' },
  { product: 'vault', version: '1.14.8' },
  { product: 'vault', version: '2.0.1' },
  {},
];
const NEWER = 'NewerVersion / yes';
const NEVER = 'OpenBaoIntoVault';
const FORK = 'VaultIntoOpenBao / yes';

/** A row for each backup, and a column for each kind of servers. */
const BY_PROGRAM = [
  ['yes', 'yes', 'yes', NEVER, NEVER, 'yes'],
  ['yes', 'yes', 'yes', NEVER, NEVER, 'yes'],
  [NEWER, NEWER, 'yes', NEVER, NEVER, 'yes'],
  [FORK, FORK, FORK, 'yes', 'yes', 'yes'],
  [FORK, FORK, FORK, NEWER, 'yes', 'yes'],
  ['yes', 'yes', 'yes', 'yes', 'yes', 'yes'],
];

const SEALS: FitSide[] = [
  { sealType: 'shamir', shares: '3/5', clusterId: 'a' },
  { sealType: 'shamir', shares: '3/5', clusterId: 'b' },
  { sealType: 'shamir', shares: '1/1', clusterId: 'a' },
  { sealType: 'shamir' },
  { sealType: 'static', shares: '1/1', clusterId: 'c' },
  { sealType: 'transit', shares: '3/5', clusterId: 'd' },
  { sealType: 'plugin' },
  {},
];
const OWN = 'yes / Restart+Unseal';
const KEYS = 'OtherUnsealKeys / Restart+Unseal';
const TO_AUTO = 'OtherSealType / Restart+Migrate';
const TO_SHAMIR = 'OtherSealType / AddSeal+Restart';
const TO_OTHER = 'OtherSealType / AddDisabledSeal+Restart+Migrate';

const BY_SEAL = [
  [OWN, KEYS, KEYS, OWN, TO_AUTO, TO_AUTO, TO_AUTO, OWN],
  [KEYS, OWN, KEYS, OWN, TO_AUTO, TO_AUTO, TO_AUTO, OWN],
  [KEYS, KEYS, OWN, OWN, TO_AUTO, TO_AUTO, TO_AUTO, OWN],
  [OWN, OWN, OWN, OWN, TO_AUTO, TO_AUTO, TO_AUTO, OWN],
  [TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, 'yes', TO_OTHER, 'yes', 'yes'],
  [TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_OTHER, 'yes', 'yes', 'yes'],
  [TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, TO_SHAMIR, 'yes', 'yes', 'yes', 'yes'],
  [OWN, OWN, OWN, OWN, 'yes', 'yes', 'yes', 'yes'],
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
      const ofProgram = BY_PROGRAM[backup.p]?.[servers.p] ?? '';
      const ofSeal = BY_SEAL[backup.s]?.[servers.s] ?? '';
      const answers = answer(backup, servers).split(' / ');
      expect([answers[0], answers.at(-1)]).toEqual([
        (ofProgram === 'yes' ? ofSeal : ofProgram).split(' / ')[0],
        (ofProgram === NEVER ? NEVER : ofSeal).split(' / ').at(-1),
      ]);
      expect(wordsFor(backup, servers)).not.toMatch(/undefined| {2}|: $/);
    }
  }
});

function wordsFor(backup: FitSide, servers: FitSide): string {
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

test('the steps have a restart after each forced restore, and after one of another cluster', () => {
  const stepsOf = (backup: FitSide, servers: FitSide, isForced: boolean) => {
    const fit = fitOf(backup, servers, { isForced });
    return fit.fits ? fit.steps : undefined;
  };
  for (const backup of SEALS) for (const servers of SEALS) expect(stepsOf(backup, servers, true)).toContain('Restart');
  expect(stepsOf({ clusterId: 'a' }, { clusterId: 'b' }, false)).toEqual(['Restart']);
  expect(stepsOf({ clusterId: 'a' }, { clusterId: 'a' }, false)).toEqual([]);
});

test('force that is needed for the seal also names the version that it waives', () => {
  const backup: FitSide = { product: 'vault', version: '2.0.1', sealType: 'shamir', clusterId: 'a' };
  const servers: FitSide = { product: 'vault', version: '1.19.0', sealType: 'shamir', clusterId: 'b' };
  const fit = fitOf(backup, servers, { isForced: true });
  expect(describeWaived(fit.fits ? fit.waived : [], { backup, servers, force: '--force' })).toEqual([
    'The backup was made by Vault 2.0.1, but the cluster runs 1.19.0.',
    'The backup has a Shamir seal with other unseal keys than the servers.',
    'The servers do not check that their seal opens the backup.',
  ]);
});

test('a backup from before a rekey needs force, and one with the seal of an old Vault goes into no OpenBao', () => {
  const own = { sealType: 'shamir', shares: '3/5', clusterId: 'a' };
  expect(answer({ ...own, isFromBeforeRekey: true }, own)).toBe(KEYS);
  const legacy = { ...own, product: 'vault', hasLegacySeal: true } as const;
  expect(answer(legacy, { ...own, product: 'openbao' })).toBe('LegacySeal');
  expect(answer(legacy, { ...own, product: 'vault' })).toBe(OWN);
  expect(describeMisfit('LegacySeal', { backup: legacy, servers: own, force: '--force' })).toEqual({
    message: 'has the Shamir seal of Vault before 1.3, which OpenBao cannot unseal',
    hint: expect.stringContaining('Restore it into Vault, and rekey it there'),
  });
});
