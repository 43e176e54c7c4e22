import { Option } from 'commander';
import { parseAsOf } from '../../base/parse-time.ts';

/** The value of {@link asOfOption}. */
export interface AsOfFlag {
  readonly asOf?: string | undefined;
}

/** The option of commands that read backups. */
export function asOfOption(): Option {
  return new Option('--as-of <time>', 'read a versioned S3 bucket as it was then');
}

/**
 * The same flag for the executor.
 * @throws {Failure} `config` for a bad time, before a pod is started
 */
export function asOfFlags({ asOf }: AsOfFlag): string[] {
  return asOf === undefined ? [] : [`--as-of=${parseAsOf(asOf, new Date()).toISOString()}`];
}
