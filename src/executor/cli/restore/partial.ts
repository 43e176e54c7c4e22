/** `restore --only`, `--only-missing` and `--reset`: the plan, the question and the refusals. */
import process from 'node:process';
import { NeedsUnsealKeys } from '../../../api/unseal-keys.ts';
import { causeOfEnd, Failure } from '../../../base/failure.ts';
import { confirm } from '../../../base/prompt.ts';
import { joinWords, sentences, warning, type Words, words } from '../../../base/words.ts';
import { UnknownLayout } from '../../../reader/failures.ts';
import { requireRestrictionsKept } from '../../../recovery/common/partial-flags.ts';
import { namespaceIn } from '../../../recovery/common/paths.ts';
import { outsideOfPartial } from '../../../recovery/views/outside-effects.ts';
import { describePartialPlan } from '../../../recovery/views/partial/plan.ts';
import { machineSettings } from '../../config/sandbox.ts';
import { missingSetting } from '../../config/settings.ts';
import { applyPartial, planChanged } from '../../operations/partial-restore/apply.ts';
import type { PartialInput } from '../../operations/partial-restore/input.ts';
import { ClientsWrite } from '../../operations/partial-restore/later-writes.ts';
import { preparePartial } from '../../operations/partial-restore/prepare.ts';
import { RequestsRun } from '../../operations/partial-restore/slow-requests.ts';
import { absenteeWarnings } from '../../operations/restore/absentees.ts';
import { describeSides } from '../../operations/restore/plan.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import { requireIsolation } from '../../operations/restore/test-servers.ts';
import { isDamage } from '../../repository/object-faults.ts';
import type { Repository } from '../../repository/repository.ts';
import { repeatWith } from '../choice.ts';
import { withGarbageCollection } from '../collect-garbage.ts';
import type { Command, CommandInput, CommandResult } from '../command.ts';
import { sandboxSettingsFor } from '../sandbox-settings.ts';
import { wayReaderOf } from '../way-reader.ts';
import { nothingToRestore, type PlannedRun, reportOfPartial, resultOfApplied } from './partial-result.ts';
import { backUpCurrentData } from './pre-restore.ts';
import { typedKeySource } from './typed-keys.ts';

const UNCHANGED = 'nothing was restored';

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
  const unsealKeys = options.typedKeys === undefined ? undefined : typedKeySource(options.typedKeys, input);
  const restore = {
    ...given,
    progress: withGarbageCollection(given.progress),
    wayReader: wayReaderOf(input, given.facts),
    allowsLostWrites: options.allowLostWrites === true,
    destination: settings.test === true ? undefined : destination,
    endsWithBackup: settings.jobName === undefined,
    origin: settings.origin,
    version: input.version,
    settingsFor: sandboxSettingsFor(input, { unsealKeys }),
    folder: machineSettings(settings, env).folder,
    now,
  };
  const causeOf = (error: unknown): Failure => causeOfEnd(error, signal);
  await using prepared = await preparePartial(restore).catch((error: unknown) => {
    throw unprepared(causeOf(error));
  });
  const planned = { input, restore, prepared };
  if (prepared.plan.items.length === 0) return nothingToRestore(planned);
  requireIsolation(settings, outsideOfPartial(prepared.plan.items));
  if (options.dryRun === true) {
    const data = { dryRun: true, ...reportOfPartial(planned, { state: 'Unchanged' }) };
    return { data, text: words`${planText(planned)}\n\nDry run: ${UNCHANGED}.` };
  }
  const run = { ...planned, preRestoreBackup: await askAndBackUp(planned, destination) };
  const applied = await applyPartial(restore, prepared).catch(causeOf);
  if (!(applied instanceof Failure)) return resultOfApplied(run, applied);
  const isBusy = applied instanceof ClientsWrite || applied instanceof RequestsRun;
  const failure = unchanged(isBusy ? withWaysOn(applied, run, command) : applied);
  return { data: reportOfPartial(run, { state: 'Unchanged' }), text: '', failure };
}

async function askAndBackUp(run: PlannedRun, destination: Repository | undefined): Promise<string> {
  const { options, log, signal } = run.input;
  if (options.plan !== undefined && options.plan !== run.prepared.plan.id) throw unchanged(planChanged());
  log(words`\n${planText(run)}`);
  requireRestrictionsKept(run.prepared.plan, options);
  const question = { prompt: 'Type "restore" to restore this', expected: 'restore', otherwise: UNCHANGED };
  if (process.stdin.isTTY && options.yes !== true) await confirm(question, process, signal);
  if (options.preRestoreBackup !== undefined) return options.preRestoreBackup;
  return backUpCurrentData(run.input, run.restore, destination).catch((error: unknown) => {
    const failure = causeOfEnd(error, signal);
    throw failure.with({ message: words`${UNCHANGED}: the current data could not be backed up: ${failure.words}` });
  });
}

function planText({ input, restore, prepared: { plan, target, backup, absentees } }: PlannedRun): Words {
  const sides = describeSides({ ...restore, target, archive: backup.survey.archive }, restore.now());
  return joinWords(
    [describePartialPlan(plan, sides, namespaceIn(input.env)), ...absenteeWarnings(absentees).map(warning)],
    '\n',
  );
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
