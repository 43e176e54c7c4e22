import { asFailure, type Failure } from '../../../base/failure.ts';
import { type Words, words } from '../../../base/words.ts';
import type { Permission } from '../../repository/permissions.ts';
import { Unlisted } from '../../repository/unlisted.ts';

/** The result of one check. */
export interface CheckFinding extends Check {
  readonly ok: boolean;
  /** False if the check could not find out the result. That is no failure, so the finding is `ok` too. */
  readonly checked?: false;
  /** What was seen, or what is lost if the check has failed. */
  readonly description: Words;
  readonly failure?: Failure;
}

/** One thing that `check` tests. */
export interface Check {
  readonly side: 'server' | 'store' | 'notification';
  readonly check:
    | 'leader'
    | 'login'
    | 'snapshot'
    | 'seal'
    | 'settings'
    | 'class'
    | 'folder'
    | 'latest'
    | 'pins'
    | 'age'
    | 'url'
    | 'test'
    | Permission;
  /** Whether backups can be made even if this check fails. */
  readonly optional: boolean;
}

/** Runs one check; its failure becomes the finding. */
export async function runCheck(check: Check, test: () => Promise<Words>): Promise<CheckFinding> {
  try {
    return { ...check, ok: true, description: await test() };
  } catch (error) {
    const failure = asFailure(error);
    // With a wrong setting or an incomplete listing, backups would go where they are never found.
    const optional = check.optional && failure.code !== 'config' && !(failure instanceof Unlisted);
    return { ...check, ok: false, optional, description: failure.words, failure };
  }
}

/** A finding about something that was seen without a test of its own; none without a failure. */
export function findingOf(check: Check, failure: Failure | undefined): CheckFinding[] {
  return failure === undefined ? [] : [{ ...check, ok: false, description: failure.words, failure }];
}

/** The finding for what could not be found out. It must not fail a run, since backups may well succeed. */
export function notChecked({ side, check, optional }: Check, why: Words): CheckFinding {
  return { side, check, optional, ok: true, checked: false, description: words`not checked: ${why}` };
}
