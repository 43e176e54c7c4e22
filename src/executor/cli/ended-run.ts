import type { ReportedResult } from '../../api/report.ts';
import type { Failure } from '../../base/failure.ts';
import { LATEST } from '../repository/select.ts';

/** A run that has ended. */
export interface EndedRun {
  /** `check` finds out whether backups could be made; only `backup` makes one; `rehearse` restores one. */
  readonly command: string;
  readonly data: ReportedResult | undefined;
  readonly failure: Failure | undefined;
  readonly now: Date;
  /** The file of `copy --to`. */
  readonly to?: string | undefined;
  /** The backup that the command line names. */
  readonly argument?: string | undefined;
  /** The text of `--before`. */
  readonly before?: string | undefined;
  /** A dry run has copied nothing, so it must not end an alert. */
  readonly dryRun?: boolean;
}

/** Whether a rehearsal passes over a newer backup. On a machine that only rehearses, the file has no last backup to show that. */
export function choseOlder({ command, argument = LATEST, before, data = {} }: EndedRun): boolean {
  if (command !== 'rehearse') return false;
  if (argument === LATEST && before === undefined) return false;
  const { inventory, rehearsal } = data;
  return inventory !== undefined && (inventory.unusable ?? inventory.newest) !== rehearsal?.key;
}
