/** The lines of a crontab as cron runs them. A real cron needs root, and waits for the next minute. */

/** The variables that cron sets by itself, besides `HOME` and `LOGNAME`. */
const CRON_VARIABLES = ['SHELL=/bin/sh', 'PATH=/usr/bin:/bin'];

/** A line of a crontab that runs a command. */
export interface CronJob {
  /** Its five fields of time. */
  readonly schedule: string;
  /** The program and arguments that run it with only the variables that cron gives it. */
  readonly command: string[];
}

/** @param home of the crontab's owner, in which each job starts */
export function cronJobs(crontab: string, home: string): CronJob[] {
  const variables = [...CRON_VARIABLES, `HOME=${home}`];
  const jobs: CronJob[] = [];
  for (const line of crontab.trimEnd().split('\n')) {
    const [, schedule, text = ''] = /^((?:[\d*,/-]+ ){4}[\d*,/-]+) (.+)$/.exec(line) ?? [];
    if (schedule !== undefined) {
      // For cron, a percent sign without a backslash ends the command.
      const script = text.replace(/(?<!\\)%.*/, '').replaceAll('\\%', '%');
      jobs.push({ schedule, command: ['env', '-i', `--chdir=${home}`, ...variables, '/bin/sh', '-c', script] });
    } else if (/^\w+=/.test(line)) variables.push(line);
    else throw new Error(`Cron would refuse this line: ${line}`);
  }
  return jobs;
}
