import { cliOf, type Product, programName } from '../api/product.ts';
import type { RestoreStep } from '../api/restore.ts';
import { Failure } from '../base/failure.ts';
import type { Words } from '../base/words.ts';
import { BAO } from '../printed/bao.ts';
import { about } from './backup-names.ts';
import type { BackupSide, Misfit, ServerSide } from './fit.ts';

/** The two sides of a restore, and how its user writes that it is forced. */
export interface FitSubject {
  readonly backup: BackupSide;
  readonly servers: ServerSide;
  /** Such as `--force`. */
  readonly force: string;
}

/** The refusal of a backup that does not fit some servers. Its `reason` is the {@link Misfit}. */
export class UnfitBackup extends Failure {
  readonly servers: ServerSide;

  constructor(key: string, reason: Misfit, subject: FitSubject, hint?: Words) {
    const described = describeMisfit(reason, subject);
    super('restore-refused', about(key, described.message), { reason, hint: hint ?? described.hint });
    this.servers = subject.servers;
  }
}

/** Why a backup does not fit, as a continuation of its key, and the fix. */
export function describeMisfit(
  reason: Misfit,
  { backup, servers, force }: FitSubject,
): { readonly message: string; readonly hint: string } {
  const made = `was made by ${programName(backup.product, backup.version)}, but the cluster runs`;
  const has = `the servers have ${servers.sealKeyIds?.join(' and ') ?? ''}`;
  const thenSteps = `with ${force}, and follow the steps that are shown then. They need`;
  const words = {
    OpenBaoIntoVault: [
      `${made} Vault, which would lose every secrets engine`,
      `Check that these are the right servers. Not even ${force} sends it there.`,
    ],
    VaultIntoOpenBao: [
      `${made} OpenBao`,
      'OpenBao was forked from Vault 1.14 and may not understand the data of later versions. ' +
        `Try it on a new server first, with ${force}.`,
    ],
    NewerVersion: [
      `${made} ${servers.version ?? ''}`,
      `Upgrade the servers first, or restore it anyway with ${force}.`,
    ],
    LegacySeal: [
      'has the Shamir seal of Vault before 1.3, which OpenBao cannot unseal',
      'Restore it into Vault, and rekey it there: that replaces the seal. ' +
        'A backup from after the rekey opens in OpenBao.',
    ],
    OtherSealType: [
      `needs the ${backup.sealType ?? ''} seal, but the servers have the ${servers.sealType ?? ''} seal`,
      backup.sealType === 'shamir'
        ? `Restore it ${thenSteps} the unseal keys of the backup.`
        : `Start new servers with the seal of the backup. Or restore it into these ${thenSteps} that seal too.`,
    ],
    OtherUnsealKeys: [
      'has a Shamir seal with other unseal keys than the servers',
      `Restore it ${thenSteps} the unseal keys of the backup.`,
    ],
    SealKeyMissing: [`needs seal key ${backup.sealKeyId ?? ''}, but ${has}`, 'Give the servers that key first.'],
    RootKeyMissing: [
      `has a root key that needs seal key ${backup.rootSealKeyId ?? ''}, but ${has}`,
      'Give the servers that key first.',
    ],
  } as const satisfies Record<Misfit, readonly [string, string]>;
  const [message, hint] = words[reason];
  return { message, hint };
}

/** All that a forced restore gives up, in sentences. */
export function describeWaived(waived: readonly Misfit[], subject: FitSubject): string[] {
  return [
    ...waived.map((reason) => `The backup ${describeMisfit(reason, subject).message}.`),
    'The servers do not check that their seal opens the backup.',
  ];
}

/** The command that a step takes on a server; undefined if it has none. */
export function serverCommandFor(step: RestoreStep, product: Product | undefined): string | undefined {
  if (step !== 'Unseal' && step !== 'Migrate') return undefined;
  return BAO.unseal({ program: cliOf(product), migrate: step === 'Migrate' });
}

/** What to do after a restore, as one sentence for each step. */
export function describeSteps(steps: readonly RestoreStep[], { backup, servers }: Omit<FitSubject, 'force'>): string[] {
  const stanza = 'Add the stanza seal of the cluster that was backed up to the configuration of each server';
  const keys = `the ${backup.sealType === 'shamir' ? 'unseal' : 'recovery'} keys of the backup, one for each run`;
  return steps.map(
    (step) =>
      ({
        AddSeal: `${stanza}.`,
        AddDisabledSeal: `${stanza}, with disabled = "true".`,
        Restart:
          'Restart each server, standbys first, even if it is still unsealed: ' +
          'only a restart shows that the data opens.',
        Unseal: `On each server, enter ${keys}: ${serverCommandFor(step, servers.product) ?? ''}`,
        Migrate: `On each server, enter ${keys}: ${serverCommandFor(step, servers.product) ?? ''}`,
      })[step],
  );
}
