/** `restore --only`, `--only-missing` and `--reset`: the plan, the question and the result. */
import process from 'node:process';
import { describeWindow, type PartialResult } from '../../../api/partial-restore.ts';
import { NeedsUnsealKeys } from '../../../api/unseal-keys.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { describeDiscarded } from '../../../archive/describe-discarded.ts';
import { causeOfEnd, Failure } from '../../../base/failure.ts';
import { confirm } from '../../../base/prompt.ts';
import { joinWords, note, paragraph, sentences, toned, warning, type Words, words } from '../../../base/words.ts';
import { UnknownLayout } from '../../../reader/failures.ts';
import { requireRestrictionsKept } from '../../../recovery/common/partial-flags.ts';
import { namespaceIn } from '../../../recovery/common/paths.ts';
import { describeNothingToRestore, describePartialPlan } from '../../../recovery/views/partial/plan.ts';
import { summarizeBackAlready, summarizeDiscarded, summarizePartial } from '../../../recovery/views/partial/summary.ts';
import { describeWeakened, leftOutOf } from '../../../recovery/views/partial/warnings.ts';
import { machineSettings } from '../../config/sandbox.ts';
import { missingSetting } from '../../config/settings.ts';
import { type AppliedPartial, applyPartial, planChanged } from '../../operations/partial-restore/apply.ts';
import type { ClosingBackup } from '../../operations/partial-restore/closing-backup.ts';
import type { PartialInput } from '../../operations/partial-restore/input.ts';
import { ClientsWrite } from '../../operations/partial-restore/later-writes.ts';
import { type PreparedPartial, preparePartial } from '../../operations/partial-restore/prepare.ts';
import { RequestsRun } from '../../operations/partial-restore/slow-requests.ts';
import { absenteeWarnings } from '../../operations/restore/absentees.ts';
import { describeSides } from '../../operations/restore/plan.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { Repository } from '../../repository/repository.ts';
import { repeatWith } from '../choice.ts';
import type { Command, CommandInput, CommandResult } from '../command.ts';
import { sandboxSettingsFor } from '../sandbox-settings.ts';
import { undoCommand } from './advice.ts';
import { describeClosingBackup } from './closing-backup.ts';
import { backUpCurrentData } from './pre-restore.ts';
import { describeRestoredServers } from './result.ts';

const UNCHANGED = 'nothing was restored';

/** A run whose plan is made. */
interface PlannedRun {
  readonly input: CommandInput;
  readonly restore: PartialInput;
  readonly prepared: PreparedPartial;
  readonly preRestoreBackup?: string;
}

/**
 * Plans, asks on a terminal, backs up, and restores.
 * @param destination where the cluster's backups go
 */
export async function restorePartly(
  input: CommandInput,
  given: RestoreInput & Pick<PartialInput, 'selection'>,
  destination: Repository | undefined,
  command: Command,
): Promise<CommandResult> {
  const { settings, options, env, now, signal } = input;
  if (destination === undefined && options.dryRun !== true) {
    const failure = missingSetting('bucket');
    throw failure.with({ hint: sentences('A partial restore always backs up the current data.', failure.hintWords) });
  }
  const restore = {
    ...given,
    allowsLostWrites: options.allowLostWrites === true,
    destination: settings.test === true ? undefined : destination,
    endsWithBackup: settings.jobName === undefined,
    origin: settings.origin,
    version: input.version,
    settingsFor: sandboxSettingsFor(input),
    folder: machineSettings(settings, env).folder,
    now,
  };
  const causeOf = (error: unknown): Failure => causeOfEnd(error, signal);
  await using prepared = await preparePartial(restore).catch((error: unknown) => {
    throw unprepared(causeOf(error));
  });
  const planned = { input, restore, prepared };
  if (prepared.plan.items.length === 0) return nothingToRestore(planned);
  if (options.dryRun === true) {
    const data = { dryRun: true, ...reported(planned, { state: 'Unchanged' }) };
    return { data, text: words`${planText(planned)}\n\nDry run: ${UNCHANGED}.` };
  }
  const run = { ...planned, preRestoreBackup: await askAndBackUp(planned, destination) };
  const applied = await applyPartial(restore, prepared).catch(causeOf);
  if (!(applied instanceof Failure)) return resultOf(run, applied);
  const isBusy = applied instanceof ClientsWrite || applied instanceof RequestsRun;
  const failure = unchanged(isBusy ? withWaysOn(applied, run, command) : applied);
  return { data: reported(run, { state: 'Unchanged' }), text: '', failure };
}

async function askAndBackUp(run: PlannedRun, destination: Repository | undefined): Promise<string> {
  const { options, log, signal } = run.input;
  if (options.plan !== undefined && options.plan !== run.prepared.plan.id) throw unchanged(planChanged());
  log(words`\n${planText(run)}`);
  requireRestrictionsKept(run.prepared.plan, options);
  const question = { prompt: 'Type "restore" to restore this', expected: 'restore', otherwise: UNCHANGED };
  if (process.stdin.isTTY && options.yes !== true) await confirm(question, process, signal);
  if (options.preRestoreBackup !== undefined) return options.preRestoreBackup;
  log('backing up the current data');
  const key = await backUpCurrentData(run.input, run.restore, destination).catch((error: unknown) => {
    const failure = causeOfEnd(error, signal);
    throw failure.with({ message: words`${UNCHANGED}: the current data could not be backed up: ${failure.words}` });
  });
  log(`the current data is in ${key}`);
  return key;
}

function planText({ input, restore, prepared: { plan, target, backup, absentees } }: PlannedRun): Words {
  const sides = describeSides({ ...restore, target, archive: backup.survey.archive }, restore.now());
  return joinWords(
    [describePartialPlan(plan, sides, namespaceIn(input.env)), ...absenteeWarnings(absentees).map(warning)],
    '\n',
  );
}

function reported(
  run: PlannedRun,
  end: Pick<PartialResult, 'state' | 'window'> & { readonly closing?: ClosingBackup | undefined },
): CommandResult['data'] {
  const { restore, prepared, preRestoreBackup } = run;
  const { state, window, closing } = end;
  const closingBackup = closing?.state === 'Stored' ? closing.key : undefined;
  const summary = summarizePartial(prepared.plan.items);
  // A run that has changed nothing has discarded nothing, unless it is a dry run and says what would be.
  const mayDiscard = state === 'Restored' || state === 'Unknown' || run.input.options.dryRun === true;
  const discarded = mayDiscard ? summarizeDiscarded(prepared.plan.items) : undefined;
  const backAlready = summarizeBackAlready(prepared.plan);
  return {
    partial: {
      key: restore.backup.key,
      state,
      summary,
      discarded,
      backAlready,
      preRestoreBackup,
      window,
      closingBackup,
    },
    partialPlan: prepared.plan,
  };
}

function nothingToRestore(run: PlannedRun): CommandResult {
  const text = describeNothingToRestore(run.prepared.plan, run.restore.backup.key);
  return { data: reported(run, { state: 'NothingToRestore' }), text };
}

function resultOf(run: Required<PlannedRun>, applied: AppliedPartial): CommandResult {
  if (applied.state === 'NothingToRestore') return nothingToRestore(run);
  const { input, restore, prepared, preRestoreBackup } = run;
  const [data, window] = [reported(run, applied), describeWindow(applied.window)];
  const discarded = summarizeDiscarded(prepared.plan.items);
  const losses = [...(discarded === undefined ? [] : [describeDiscarded(discarded, preRestoreBackup)]), window];
  if (applied.state === 'Unknown') {
    const next = 'The cluster is either as it was or as planned: this restore with --dry-run shows which.';
    const hint = sentences(next, applied.failure.hintWords, 'If it is as planned, make a backup.', ...losses);
    return { data, text: '', failure: applied.failure.with({ hint }) };
  }
  const undo = undoCommand(preRestoreBackup, input, {}, restore.cluster.addresses);
  const lines = [
    paragraph(
      words`${toned('good', 'Restored:')} `,
      `${summarizePartial(prepared.plan.items)} from ${nameOf(restore.backup.key)}`,
    ),
    ...describeRestoredServers(applied.cluster),
    ...[...losses, ...leftOutOf(prepared.plan)].map((each) => note(each, '  ')),
    ...describeWeakened(prepared.plan).map(warning),
    ...(applied.closing ? describeClosingBackup(applied.closing) : []),
    ...(input.settings.jobName === undefined ? [`  to undo this and all later writes: ${undo}`] : []),
  ];
  const { standbysToRestart } = applied.cluster;
  return { data: { ...data, standbysToRestart }, text: joinWords(lines, '\n') };
}

function withWaysOn(failure: Failure, { input, restore }: PlannedRun, command: Command): Failure {
  const ways =
    'Stop the clients, and repeat this restore. Logins and leases that expire write too.\n' +
    'Or give up the writes between the last snapshot and the restore, revocations among them';
  const typed = { ...input, options: { ...input.options, allowLostWrites: true } };
  const how =
    input.settings.jobName === undefined
      ? `:\n  ${repeatWith('allowLostWrites', restore.backup.key, command, typed) ?? ''}`
      : ', with --allow-lost-writes or spec.partial.allowLostWrites.';
  return failure.with({ hint: ways + how });
}

function unchanged(failure: Failure): Failure {
  return failure.with({ message: words`${UNCHANGED}: ${failure.words}`, cause: failure });
}

/**
 * Rewords a failure to prepare a partial restore. Damage and missing keys keep their form, since other code knows them
 * by it.
 */
function unprepared(failure: Failure): Failure {
  if (failure instanceof NeedsUnsealKeys) return failure;
  if (isDamage(failure)) return failure.with({ hint: sentences('Nothing was restored.', failure.hintWords) });
  const hint = 'A partial restore takes only layouts that it knows. recover and a whole restore take any.';
  return unchanged(failure instanceof UnknownLayout ? failure.with({ code: 'restore-refused', hint }) : failure);
}
