/** What the Job of a partial restore needs. */
import type { PartialSpec } from '../../api/restore.ts';
import { SPACE_FACTOR } from '../../api/sandbox.ts';
import { Failure } from '../../base/failure.ts';
import { latestBackupBytes } from '../../health/history.ts';
import { OWN_AUTH_PATH } from '../../model/backup-login.ts';
import { asOfFlags, keyArgument, literalArgument } from '../cluster/backup/source-job.ts';
import { OPERATOR_MOUNT, RECOVERY_MOUNT } from '../openbao/operator-login.ts';
import type { RestoreReadContext } from './context.ts';

/**
 * The operator's own auth methods. It enables them again by itself, and logs in through them, so they would always be
 * in the way of a partial restore.
 */
const MANAGED = [OPERATOR_MOUNT, RECOVERY_MOUNT, OWN_AUTH_PATH].map((mount) => `auth/${mount}`);

/** @throws {Failure} `config` for a partial restore that could not back up, or open the live data */
export function requirePartialPossible({ wanted: { partial }, spec, names }: RestoreReadContext): void {
  if (partial === undefined) return;
  if (spec.backup === undefined)
    throw new Failure('config', `spec.partial: OpenBaoCluster ${names.cluster} has no spec.backup`, {
      hint: 'Add it: a partial restore always backs up the current data first.',
    });
  const seal = spec.backup.rehearsal?.sealSecretRef ?? partial.unsealKeysSecretRef;
  if (spec.external === undefined || seal !== undefined || partial.typedUnsealKeys === true) return;
  throw new Failure('config', 'spec.partial: the seal of the external servers is not known', {
    hint:
      `Set spec.backup.rehearsal.sealSecretRef of OpenBaoCluster ${names.cluster}. For a Shamir seal, ` +
      'use the plugin, which asks for the unseal keys, or name a Secret with them under the key keys in ' +
      'spec.partial.unsealKeysSecretRef.',
  });
}

/** The executor's arguments for a partial restore. */
export function partialArguments({ restore, wanted, spec }: RestoreReadContext, partial: PartialSpec): string[] {
  const { key = '', snapshot } = restore.status ?? {};
  const flags = {
    only: partial.only,
    'only-missing': partial.onlyMissing,
    reset: partial.reset,
    except: partial.except,
    'allow-lost-writes': partial.allowLostWrites,
    'allow-lost-restrictions': partial.allowLostRestrictions,
    managed: spec.external === undefined && MANAGED,
    plan: partial.plan,
    // The executor refuses this flag without a selection.
    'pre-restore-backup': snapshot,
    'dry-run': partial.dryRun,
    // The plugin reads the plan from the log.
    output: partial.dryRun === true && 'json',
  };
  const given = Object.entries(flags).flatMap(([name, value = false]) => {
    if (typeof value === 'boolean') return value ? `--${name}` : [];
    return [value].flat().map((each) => literalArgument(`--${name}=${each}`));
  });
  return ['restore', keyArgument(key), ...asOfFlags(wanted.source), ...given];
}

/** The size of a backup whose rehearsal has room for a sandbox on the larger side, and for both snapshots. */
export function bytesToProvideFor({ restore, cluster }: RestoreReadContext): number {
  const backup = restore.status?.bytes ?? 0;
  const live = latestBackupBytes(cluster.status?.backup) ?? 0;
  return Math.max(backup, live) + (backup + live) / SPACE_FACTOR;
}
