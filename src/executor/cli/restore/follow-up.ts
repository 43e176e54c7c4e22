/** Puts the steps that follow a restore into each of its ends. */
import type { Failure } from '../../../base/failure.ts';
import { describeFollowUp, type FollowUp, listFollowUp, RESTART_STANDBYS } from '../../operations/restore/follow-up.ts';
import { appendHint } from '../../operations/restore/track.ts';
import type { CommandInput } from '../command.ts';

type Run = Pick<CommandInput, 'settings'>;

const isJob = ({ settings }: Run): boolean => settings.jobName !== undefined;
const stepsOf = (run: Run, followUp: FollowUp): string[] => describeFollowUp(followUp, { isOfJob: isJob(run) });

/** All steps, for an end that has not named the standbys. After a Job the operator sees to those. */
function withStandbys(run: Run, followUp: FollowUp): string[] {
  return [...(followUp.hasReadingStandbys && !isJob(run) ? [RESTART_STANDBYS] : []), ...stepsOf(run, followUp)];
}

/** The field of a report; none if there are no steps. The report has the standbys by their addresses. */
export function reportFollowUp(run: Run, followUp: FollowUp): { readonly followUp?: string[] } {
  const steps = stepsOf(run, followUp);
  return steps.length === 0 ? {} : { followUp: steps };
}

/** The lines for a restore that is confirmed, and that has named its standbys. */
export function followUpLines(run: Run, followUp: FollowUp): string[] {
  return listFollowUp('To do now:', stepsOf(run, followUp), '  ');
}

/** The lines for a run that finds nothing to restore. An earlier one may have been killed before it printed them. */
export function earlierFollowUpLines(run: Run, followUp: FollowUp): string[] {
  return listFollowUp(
    'If an earlier run has ended without a result, this is still to do:',
    withStandbys(run, followUp),
    '  ',
  );
}

/** Adds the steps to the failure of a run whose snapshot may have been applied. */
export function withFollowUp(failure: Failure, run: Run, followUp: FollowUp): Failure {
  const lines = listFollowUp('If the snapshot is applied, this is to do:', withStandbys(run, followUp));
  // The operator takes the steps from the report.
  return lines.length === 0 || isJob(run) ? failure : appendHint(failure, lines.join('\n'), '\n');
}
