import { Failure } from '../base/failure.ts';
import { parseDuration } from '../base/units.ts';
import type { Setting } from './setting.ts';
import { text, trueOrFalse } from './setting-parsers.ts';

/** Parses the format of the output. */
function parseFormat(value: string, name: string): string {
  if (value === 'text' || value === 'json') return value;
  throw new Failure('config', `${name}: "${value}" is neither text nor json`);
}

/** The settings for where a run gets its configuration, and how it reports. */
export const RUN_SETTINGS = {
  config: {
    flag: 'config',
    value: 'FILE',
    env: 'BACKUP_CONFIG',
    description: 'file with settings, in YAML or JSON; its keys are the flags without their dashes',
    parse: text,
  },
  metricsFile: {
    flag: 'metrics-file',
    value: 'FILE',
    env: 'BACKUP_METRICS_FILE',
    description: 'file for the textfile collector of the Prometheus node exporter; its name has to end in .prom',
    parse: text,
  },
  interval: {
    flag: 'interval',
    value: 'DURATION',
    env: 'BACKUP_INTERVAL',
    description: 'time between two scheduled runs, for the metrics file: an hour after it a missing run counts as late',
    default: '24h',
    parse: parseDuration,
  },
  reportFile: {
    flag: 'report-file',
    value: 'FILE',
    env: 'BACKUP_REPORT_FILE',
    description: 'file to write the JSON report to as well, such as /dev/termination-log',
    parse: text,
  },
  output: {
    flag: 'output',
    value: 'FORMAT',
    env: 'BACKUP_OUTPUT',
    description: 'text or json',
    default: 'text',
    parse: parseFormat,
  },
  quiet: {
    flag: 'quiet',
    env: 'BACKUP_QUIET',
    description: 'print no progress, and no summary of a backup or verification; warnings and errors remain',
    parse: trueOrFalse,
  },
  verbose: {
    flag: 'verbose',
    env: 'BACKUP_VERBOSE',
    description: 'also log the settings, each request with its time, and the causes of an error',
    parse: trueOrFalse,
  },
} as const satisfies Record<string, Setting<unknown>>;
