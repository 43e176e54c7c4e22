import type { ReportedResult } from '../../api/report.ts';
import type { Failure } from '../../base/failure.ts';
import type { Options } from './options.ts';

/** A run that has ended, for its metrics and its notification. */
export interface EndedRun {
  /** The argument after the command's name. */
  readonly argument: string;
  readonly options: Options;
  /** Undefined if the run has failed without a result. */
  readonly data: ReportedResult | undefined;
  readonly failure: Failure | undefined;
  readonly now: Date;
}
