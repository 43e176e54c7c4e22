/**
 * The part of `restore` that leads to a partial OpenBaoRestore. The plan comes from another one that is a dry run, so
 * the user needs no login: it may be among what was lost.
 */
import { type Command, Option } from 'commander';
import { commandForUser } from '../../advice/actions.ts';
import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { PartialPlan } from '../../api/partial-restore.ts';
import type { OpenBaoRestore, PartialSpec } from '../../api/restore.ts';
import { canAskOn } from '../../api/unseal-keys.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { Failure } from '../../base/failure.ts';
import { collectRepeated } from '../../base/help.ts';
import type { Terminal } from '../../base/prompt.ts';
import { joinWords, sentences, words } from '../../base/words.ts';
import type { Stored } from '../../kube/object.ts';
import { hasEnded, OpenBaoRestores } from '../../model/restores.ts';
import {
  PARTIAL_FLAGS,
  type PartialFlags,
  partialSelectionOf,
  requireRestrictionsKept,
} from '../../recovery/common/partial-flags.ts';
import { namespaceIn } from '../../recovery/common/paths.ts';
import { describeNothingToRestore, describePartialPlan } from '../../recovery/views/partial/plan.ts';
import { readLoggedReport } from '../jobs/check.ts';
import { type CommandProgress, failureFrom, warnIfInterrupted } from '../jobs/wait-for-job.ts';
import type { Context } from './context.ts';
import { type OpenFlags, unsealKeysOption } from './flags.ts';
import { hasSealInSecret } from './restore-needs.ts';
import {
  askAndCreate,
  createRestore,
  type RestoreFlags,
  type RestoreSite,
  selectBackupToRestore,
} from './restore-order.ts';
import { pollRestore, requireNoChoice, type RestoreWatch } from './restore-wait.ts';

/** All flags of `restore`. */
export interface PartialRestoreFlags extends RestoreFlags, PartialFlags, Pick<OpenFlags, 'unsealKeysFile'> {
  readonly dryRun?: boolean;
  readonly unsealKeysSecret?: string;
}

/** Adds the flags of a partial restore. */
export function addPartialOptions(command: Command): Command {
  for (const each of PARTIAL_FLAGS) {
    const option = new Option(each.flags, each.description);
    command.addOption('isRepeatable' in each ? option.argParser(collectRepeated) : option);
  }
  return command
    .option('--dry-run', 'only show the plan of a partial restore')
    .addOption(unsealKeysOption().conflicts('unsealKeysSecret'))
    .option('--unseal-keys-secret <name>', 'in place of --unseal-keys-file: Secret with the unseal keys under keys');
}

/**
 * The `spec.partial` of some flags; undefined for a whole restore.
 * @throws {Failure} `config`
 */
export function partialSpecOf(flags: PartialRestoreFlags, env: NodeJS.ProcessEnv): PartialSpec | undefined {
  const { allowLostWrites, allowLostRestrictions, dryRun, unsealKeysFile, unsealKeysSecret: name } = flags;
  const selection = partialSelectionOf(flags, () => namespaceIn(env));
  if (selection === undefined) {
    if ((dryRun ?? name ?? unsealKeysFile) === undefined) return undefined;
    const ofKeys = name === undefined ? '--unseal-keys-file' : '--unseal-keys-secret';
    throw new Failure('config', `${dryRun ? '--dry-run' : ofKeys}: needs --only, --only-missing or --reset`, {
      hint: sentences(
        'Without those, restore replaces all data.',
        'Leave out --yes: restore shows what it would replace, and changes nothing until you confirm.',
        words`${commandForUser('compare', { backups: ['BACKUP', 'live'] })} names the secrets that would change.`,
      ),
    });
  }
  const [only, reset, except] = [selection.only, selection.reset ?? [], selection.except].map((paths) =>
    paths.length > 0 ? [...paths] : undefined,
  );
  const unsealKeysSecretRef = name === undefined ? undefined : { name };
  return {
    only,
    onlyMissing: selection.onlyMissing,
    reset,
    except,
    allowLostWrites,
    allowLostRestrictions,
    dryRun,
    unsealKeysSecretRef,
  };
}

/**
 * A partial restore with `typedUnsealKeys`, if external servers have no other way to be opened and the user can give
 * keys.
 */
export function withTypedKeys(
  partial: PartialSpec,
  cluster: Pick<OpenBaoCluster, 'spec'>,
  { unsealKeysFile }: PartialRestoreFlags,
  terminal: Terminal,
): PartialSpec {
  const hasSeal = hasSealInSecret(cluster, partial);
  const isTyped = unsealKeysFile !== undefined || (isExternal(cluster) && !hasSeal && canAskOn(terminal));
  return isTyped ? { ...partial, typedUnsealKeys: true } : partial;
}

/**
 * Has the plan made, shows it, asks, and creates an OpenBaoRestore that carries out no other plan.
 * @returns undefined after a dry run, or if there is nothing to restore
 */
export async function orderPartialRestore(
  context: Context,
  found: RestoreSite,
  options: PartialRestoreFlags,
  partial: PartialSpec,
): Promise<Stored<OpenBaoRestore> | undefined> {
  const { output, log, signal } = context;
  const { access, cluster } = found;
  const { name } = cluster.metadata;
  const { asOf, copy } = options;
  const selected = await selectBackupToRestore(found, options, context);
  const planning = { ...options, partial: { ...partial, dryRun: true }, signal };
  const { metadata } = await createRestore(access, cluster, selected, planning);
  const { key, plan } = await warnIfInterrupted({ ...options, log, signal }, 'nothing was restored', (waiting) =>
    readPlan(waiting, found, metadata),
  ).finally(() => access.client.delete(OpenBaoRestores, metadata, { uid: metadata.uid }).catch(() => undefined));
  const sides = [`Cluster ${name} in the namespace ${metadata.namespace}`, `Backup  ${key}`];
  const text =
    plan.items.length === 0
      ? describeNothingToRestore(plan, key, { backup: nameOf(key), cluster: name, asOf, copy })
      : describePartialPlan(plan, sides, namespaceIn(context.process.env));
  if (plan.items.length === 0 || partial.dryRun === true) {
    output({ key, partialPlan: plan }, () => text);
    return undefined;
  }
  log(joinWords(['', text], '\n'));
  requireRestrictionsKept(plan, partial);
  return askAndCreate(context, found, selected, { ...options, partial: { ...partial, plan: plan.id } });
}

async function readPlan(
  progress: CommandProgress,
  { access, view, handOver }: RestoreSite,
  metadata: Stored<OpenBaoRestore>['metadata'],
): Promise<{ readonly key: string; readonly plan: PartialPlan }> {
  const ended = await untilPlanned({ ...progress, handOver }, access, metadata);
  requireNoChoice(ended, view);
  const { key = '', phase, message = '' } = ended.status ?? {};
  const report = await readLoggedReport(access, `${metadata.name}-plan`, progress.signal);
  if (report?.partialPlan !== undefined) return { key, plan: report.partialPlan };
  if (report?.failure !== undefined) throw failureFrom(report.failure).with({ code: 'restore-refused' });
  if (phase === 'Failed') throw new Failure('restore-refused', message);
  throw new Failure('config', 'nothing was restored, because the plan could not be read from the log of its Job', {
    hint: 'Check that you may get jobs and pods/log in this namespace.',
  });
}

function untilPlanned(
  watch: RestoreWatch,
  access: RestoreSite['access'],
  metadata: Stored<OpenBaoRestore>['metadata'],
): Promise<OpenBaoRestore> {
  let logged: string | undefined;
  return pollRestore(access, metadata, watch, (restore) => {
    const { message = 'waiting for the operator' } = restore.status ?? {};
    if (message !== logged && !hasEnded(restore)) watch.log(message);
    logged = message;
  });
}
