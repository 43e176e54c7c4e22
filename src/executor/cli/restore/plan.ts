/** The plan of a restore, as a terminal, a log and a dry run show it. */
import { describeKeyChanges } from '../../../api/key-changes.ts';
import { toleratedWarning } from '../../../archive/archive.ts';
import { joinWords, note, warning, type Words } from '../../../base/words.ts';
import { outsideOfWhole } from '../../../recovery/views/outside-effects.ts';
import { hasStore } from '../../config/repository.ts';
import { rootKeyWarning, rootSealKeyOf } from '../../operations/check/root-key.ts';
import { absenteeWarnings } from '../../operations/restore/absentees.ts';
import { cloneWarning, describeRestorePlan, type RestorePlan } from '../../operations/restore/plan.ts';
import { planRestore, requirePermission, requireTarget, type RestoreInput } from '../../operations/restore/restore.ts';
import { requireIsolation } from '../../operations/restore/test-servers.ts';
import type { CommandInput, CommandResult } from '../command.ts';
import { checkAuditDevices } from './audit.ts';
import { checkPlugins } from './plugins.ts';
import { tryPreview } from './preview.ts';
import { type KeyTrial, requireSigned, tryKeys } from './try-keys.ts';

/** A restore that has passed all checks which need no consent. */
export interface Prepared {
  readonly restore: RestoreInput;
  readonly plan: RestorePlan;
  readonly trial: KeyTrial;
  /** What the plan says about the backup's audit devices, and about its mounts that need a plugin. */
  readonly audit: readonly Words[];
  readonly plugins: readonly Words[];
}

/**
 * The checks of a plan that need the keys of its backup.
 * @throws {Failure} `snapshot-unproven`; `restore-refused` if the servers cannot run the backup
 */
export async function prepare(
  input: CommandInput,
  restore: RestoreInput,
  plan: RestorePlan,
  trial: KeyTrial,
): Promise<Prepared> {
  requireSigned(trial, plan.archive);
  const audit = checkAuditDevices(input, plan, trial, restore.side.sealType === 'shamir');
  return { restore, plan, trial, audit, plugins: await checkPlugins(restore, plan, trial) };
}

/** The plan, to read before agreeing. */
export function planText(input: CommandInput, { plan, trial, audit, plugins }: Prepared): Words {
  return describeRestorePlan(plan, { undo: undoOf(input), tried: trial.words, audit, plugins }, input.now());
}

/** What a run without a terminal logs of its plan. A Job cannot be given keys. */
export function logLines({ settings }: CommandInput, prepared: Prepared): Words[] {
  const { restore, plan, trial, audit, plugins } = prepared;
  const lacksKeys = (restore.force || trial.isUnavailable === true) && settings.jobName === undefined;
  return [
    ...plan.waived.lines.map((line) => warning(`--force: ${line}`)),
    ...describeKeyChanges(plan.keys).map((line) => note(line)),
    ...outsideOfWhole(plan.archive).map((line) => note(line)),
    ...(trial.opened ? [trial.words] : lacksKeys ? [warning(trial.words)] : []),
    ...(settings.jobName === undefined ? [...audit, ...plugins.map(warning)] : []),
  ];
}

/** What is doubtful about the backup and the servers of a plan. */
export function warningsOf(plan: RestorePlan, { cluster }: RestoreInput): Words[] {
  const warnings = [
    toleratedWarning(plan.archive),
    rootKeyWarning(plan.archive),
    cloneWarning(plan, cluster.addresses),
    ...absenteeWarnings(plan.absentees),
  ];
  return warnings.filter((each) => each !== undefined).map(warning);
}

function undoOf({ options, settings }: CommandInput): string {
  if (options.skipBackup === true) return 'not possible: --skip-backup is given';
  if (!hasStore(settings)) return 'not possible: there is no --bucket for a backup of the current data';
  return 'the current data is backed up first';
}

/** `--dry-run`. Its preview comes before the plan, so that one snapshot of the live data serves both. */
export async function dryRun(input: CommandInput, restore: RestoreInput): Promise<CommandResult> {
  await requireTarget(restore);
  const trial = await tryKeys(input, restore);
  const { liveKeys, ...preview } = await tryPreview(restore, trial);
  const plan = await planRestore({ ...restore, liveKeys });
  requireIsolation(input.settings, outsideOfWhole(plan.archive));
  const prepared = await prepare(input, restore, plan, trial);
  await requirePermission(restore, plan);
  const { backup, archive, target, waived, keys } = plan;
  const checked = restore.force
    ? 'The backup is complete, and --force waives the checks that are listed above.'
    : 'The backup has passed the checks that could be made. OpenBao checks the seal key when it receives it.';
  const { sealKeyId, hasAuditDevices } = archive;
  const verified = { key: backup.key, sealKeyId, rootSealKeyId: rootSealKeyOf(archive), hasAuditDevices };
  return {
    data: {
      dryRun: true,
      verified,
      target,
      waived: waived.kinds,
      keys,
      keysTried: trial.opened !== undefined,
      steps: plan.steps.kinds,
      notMembers: plan.absentees.notMembers,
      auditDevices: trial.opened?.auditDevices,
      ...preview.data,
    },
    text: joinWords(
      [
        planText(input, prepared),
        ...warningsOf(plan, restore),
        '',
        preview.text,
        '',
        `Dry run: nothing was restored. ${checked}`,
      ],
      '\n',
    ),
  };
}
