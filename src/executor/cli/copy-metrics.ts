import { parse } from 'node:path';
import { type CommandMetrics, secondsOf } from './metric-values.ts';

/** The metrics of `copy`. A copy is named like the file of `--to`. */
export const COPY_METRICS: CommandMetrics = {
  update: (values, { data, failure, options: { to = '' } }) => {
    const labels = { copy: parse(to).name };
    const { finished } = data?.copy?.latest ?? {};
    values.set('openbao_backup_copy_healthy', Number((failure ?? data?.held) === undefined), labels);
    if (finished !== undefined) values.set('openbao_backup_copy_latest_timestamp_seconds', secondsOf(finished), labels);
  },
};
