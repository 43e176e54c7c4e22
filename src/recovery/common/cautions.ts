/** What will not be as it was: a user learns it before the question, or else from the result. */
import type { Loss } from '../../api/named-loss.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import type { Consent } from './flags.ts';

/** What is known before the question. */
export interface Caution {
  /** A sentence without its period. It has no secret. */
  readonly text: string;
  /** Whether a client may then be able to do what the backup forbids. */
  readonly endsRestriction?: boolean;
  /** What else has to come back to end this. */
  readonly losses?: readonly Loss[];
}

/** Whether any of these ends a restriction. */
export function endsRestriction(cautions: readonly Caution[]): boolean {
  return cautions.some((each) => each.endsRestriction === true);
}

/**
 * Refuses to end a restriction on `--yes` alone, since `--yes` is given before the cautions are shown.
 * @throws {Failure} `config` if a restriction would end, without a prompt or `--allow-lost-restrictions`
 */
export function requireConsentToWeaken(cautions: readonly Caution[], flags: Consent): void {
  if (flags.yes !== true || flags.allowLostRestrictions === true || !endsRestriction(cautions)) return;
  throw new Failure('config', 'nothing was written: a restriction of the backup would not hold, as the warnings say', {
    hint: 'Remove their causes, and run the command again. Or add --allow-lost-restrictions, or leave out --yes.',
  });
}

/** Something that is in the live server after a run, and does not do what it did in the backup. */
export interface Defect {
  /** A sentence without its period. It has no secret. */
  readonly text: string;
  readonly hint?: string | undefined;
  /** What else has to come back to end this. */
  readonly losses?: readonly Loss[];
  /** Set if it is only not known whether something works. That is a warning, and no failure. */
  readonly isUnchecked?: boolean;
  /** The default is `server-failed`. */
  readonly code?: FailureCode;
}

/** All that has to come back to end some cautions or defects. */
export function lossesIn(found: readonly (Caution | Defect)[]): Loss[] {
  return found.flatMap(({ losses = [] }) => losses);
}
