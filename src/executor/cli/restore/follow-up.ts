/** Puts the steps that follow a restore into each of its ends. */
import type { Failure } from '../../../base/failure.ts';
import { joinWords } from '../../../base/words.ts';
import { describeFollowUp, type FollowUp, listFollowUp } from '../../operations/restore/follow-up.ts';
import type { CommandInput } from '../command.ts';

type Run = Pick<CommandInput, 'settings'>;

const stepsOf = ({ settings }: Run, followUp: FollowUp): string[] =>
  describeFollowUp(followUp, { isOfJob: settings.jobName !== undefined });

/** The field of a report; none if there are no steps. The report has the standbys by their addresses. */
export function reportFollowUp(run: Run, followUp: FollowUp): { readonly followUp?: string[] } {
  const steps = stepsOf(run, { ...followUp, hasReadingStandbys: false });
  return steps.length === 0 ? {} : { followUp: steps };
}

/** The lines for a restore that is confirmed, and that has named its standbys. */
export function followUpLines(run: Run, followUp: FollowUp): string[] {
  return listFollowUp('To do now:', reportFollowUp(run, followUp).followUp ?? [], '  ');
}

/** The lines for a run that finds nothing to restore. An earlier one may have been killed before it printed them. */
export function earlierFollowUpLines(run: Run, followUp: FollowUp): string[] {
  return listFollowUp(
    'If an earlier run has ended without a result, this is still to do:',
    stepsOf(run, followUp),
    '  ',
  );
}

/** Adds the steps to the failure of a run whose snapshot may have been applied. */
export function withFollowUp(failure: Failure, run: Run, followUp: FollowUp): Failure {
  const lines = listFollowUp('If the snapshot is applied, this is to do:', stepsOf(run, followUp));
  // The operator takes the steps from the report.
  if (lines.length === 0 || run.settings.jobName !== undefined) return failure;
  return failure.with({
    hint: joinWords([...(failure.hintWords === undefined ? [] : [failure.hintWords]), ...lines], '\n'),
  });
}
