/** How a partial restore ends, for people and in its report. */
import {
  describeReplacedEntities,
  describeWindow,
  type PartialPlan,
  type PartialResult,
} from '../../../api/partial-restore.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { describeDiscarded } from '../../../archive/describe-discarded.ts';
import { Failure } from '../../../base/failure.ts';
import { firstNames } from '../../../base/first-names.ts';
import { printable } from '../../../base/layout.ts';
import { joinWords, note, paragraph, sentences, toned, warning, words } from '../../../base/words.ts';
import { describeNothingToRestore } from '../../../recovery/views/partial/plan.ts';
import { summarizeBackAlready, summarizeDiscarded, summarizePartial } from '../../../recovery/views/partial/summary.ts';
import { describeWeakened, leftOutOf } from '../../../recovery/views/partial/warnings.ts';
import { type AppliedPartial } from '../../operations/partial-restore/apply.ts';
import type { ClosingBackup } from '../../operations/partial-restore/closing-backup.ts';
import type { PartialInput } from '../../operations/partial-restore/input.ts';
import { type PreparedPartial } from '../../operations/partial-restore/prepare.ts';
import type { CommandInput, CommandResult } from '../command.ts';
import { undoCommand } from './advice.ts';
import { describeClosingBackup } from './closing-backup.ts';
import { earlierFollowUpLines, followUpLines, reportFollowUp, withFollowUp } from './follow-up.ts';
import { describeRestoredServers } from './result.ts';

/** A run whose plan is made. */
export interface PlannedRun {
  readonly input: CommandInput;
  readonly restore: PartialInput;
  readonly prepared: PreparedPartial;
  readonly preRestoreBackup?: string;
}

const countReplaced = ({ items }: PartialPlan): number => items.filter(({ replaces }) => replaces).length;

/** The report of a run. */
export function reportOfPartial(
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
      replacedEntities: (mayDiscard && countReplaced(prepared.plan)) || undefined,
      backAlready,
      preRestoreBackup,
      window,
      closingBackup,
    },
    ...((state === 'Restored' || state === 'Unknown') && reportFollowUp(run.input, prepared.followUp)),
    partialPlan: prepared.plan,
  };
}

/** The result of a run that has found all data in place. */
export function nothingToRestore(run: PlannedRun): CommandResult {
  const text = describeNothingToRestore(run.prepared.plan, run.restore.backup.key, run.restore.wayReader.source);
  const lines = [text, ...earlierFollowUpLines(run.input, run.prepared.followUp)];
  return { data: reportOfPartial(run, { state: 'NothingToRestore' }), text: joinWords(lines, '\n') };
}

/** The result of a run whose snapshot may have been applied. */
export function resultOfApplied(run: Required<PlannedRun>, applied: AppliedPartial): CommandResult {
  if (applied.state === 'NothingToRestore') return nothingToRestore(run);
  const { input, restore, prepared, preRestoreBackup } = run;
  const data = reportOfPartial(run, applied);
  const window = describeWindow(applied.window);
  const discarded = summarizeDiscarded(prepared.plan.items);
  const replaced = countReplaced(prepared.plan);
  const losses = [
    ...(discarded === undefined ? [] : [describeDiscarded(discarded, preRestoreBackup)]),
    ...(replaced === 0 ? [] : [describeReplacedEntities(replaced)]),
    window,
  ];
  if (applied.state === 'Unknown') {
    const next = 'The cluster is either as it was or as planned: this restore with --dry-run shows which.';
    const hint = sentences(next, applied.failure.hintWords, 'If it is as planned, make a backup.', ...losses);
    return { data, text: '', failure: withFollowUp(applied.failure.with({ hint }), input, prepared.followUp) };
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
    ...followUpLines(input, prepared.followUp),
    ...(applied.closing ? describeClosingBackup(applied.closing) : []),
    ...(input.settings.jobName === undefined ? [`  to undo this and all later writes: ${undo}`] : []),
  ];
  const { standbysToRestart } = applied.cluster;
  return {
    data: { ...data, standbysToRestart },
    text: joinWords(lines, '\n'),
    ...failureOfPlugins(applied.deadMounts),
  };
}

function failureOfPlugins(dead: readonly string[]): Pick<CommandResult, 'failure'> {
  if (dead.length === 0) return {};
  const message = printable(`the data is back, but the plugin of ${firstNames(dead, 5)} does not run`);
  const hint =
    "Put its program into plugin_directory on each server, and reload the plugin. The servers' log has the cause.";
  return { failure: new Failure('restore-unsettled', message, { hint }) };
}
