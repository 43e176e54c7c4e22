import { type Command, Option } from 'commander';
import type { HelpText } from '../../base/help.ts';
import { passToKubectl } from '../connection/kubectl.ts';
import { findCluster } from '../state/find-cluster.ts';
import { LOG_SOURCES, logCommand, type LogSelection, type LogSource, sourcesOf } from '../state/log-selection.ts';
import { clusterCommand, type Context } from './context.ts';
import { operatorNamespaceOption } from './flags.ts';

const HELP: HelpText = {
  details: 'Runs kubectl logs for each source, and exits with its highest exit code.',
  examples: [{ comment: 'Follow the logs of backups', command: 'kubectl openbao logs --from backups --follow' }],
};

/** `kubectl openbao logs`. */
export function logsCommand({ connect, process, signal }: Context): Command {
  return clusterCommand('logs', 'print logs of members, backups, rehearsals and the operator', HELP)
    .addOption(new Option('--from <source>', 'only logs of this source').choices(Object.keys(LOG_SOURCES)))
    .option('-f, --follow', 'keep printing new lines')
    .option('--tail <lines>', 'number of lines for each container', '100')
    .option('--since <duration>', 'only lines newer than a duration, such as 5s, 2m or 3h')
    .option('--timestamps', 'print the time of each line')
    .addOption(operatorNamespaceOption())
    .action(async (name: string | undefined, options: LogSelection & { readonly from?: LogSource }) => {
      const access = await connect('read');
      const cluster = options.from === 'operator' ? undefined : await findCluster(access, name);
      const sources = options.from === undefined ? sourcesOf(cluster) : [options.from];
      const commands = sources.map((source) => logCommand(access, cluster?.metadata.name ?? '', source, options));
      // Followed logs never end, so they run in parallel. Others run in turn, which keeps each in one piece.
      const codes: number[] = [];
      if (options.follow === true) {
        codes.push(...(await Promise.all(commands.map((args) => passToKubectl(args, signal)))));
      } else {
        for (const args of commands) codes.push(await passToKubectl(args, signal));
      }
      process.exitCode = Math.max(...codes);
    });
}
