import type { Command } from 'commander';
import { backupTable } from '../../api/backup-rows.ts';
import { helpText } from '../../base/help.ts';
import { listBackups, withMissingLatest, type BackupList } from '../jobs/list.ts';
import { copyOption, type CopyFlag } from '../jobs/use-copy.ts';
import { printable, wrap } from '../render/text.ts';
import { findAppliedCluster } from '../state/applied-cluster.ts';
import { asOfFlags, asOfOption, type AsOfFlag } from './as-of.ts';
import { clusterCommand, type Context } from './context.ts';

/** `kubectl openbao list`. */
export function listCommand({ connect, output, log, signal }: Context): Command {
  return clusterCommand('list', 'list all backups in the bucket')
    .addOption(asOfOption())
    .addOption(copyOption())
    .addHelpText(
      'after',
      helpText({
        details: 'Runs a temporary Job, which reads the bucket. Wherever a key is taken, the ID works too.',
        examples: [
          { comment: 'List the backups of the cluster bao', command: 'kubectl openbao list bao' },
          { comment: 'List them as JSON', command: 'kubectl openbao list -q -o json' },
        ],
      }),
    )
    .action(async (name: string | undefined, options: AsOfFlag & CopyFlag) => {
      const flags = asOfFlags(options);
      const access = await connect('change');
      const cluster = await findAppliedCluster(access, name, { log, signal });
      const listed = await listBackups(access, cluster, { log, signal, copy: options.copy }, flags);
      const list = (options.copy ?? options.asOf) === undefined ? withMissingLatest(listed, cluster) : listed;
      output(list, () => describeList(list));
    });
}

function describeList({ backups, notes }: BackupList): string {
  return [
    backups.length === 0 ? 'The bucket has no backup of this cluster.' : backupTable(backups),
    ...notes.map((note) => wrap(printable(note), 6, 'note:')),
  ].join('\n');
}
