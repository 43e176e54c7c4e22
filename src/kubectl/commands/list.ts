import type { Command } from 'commander';
import { describeOffer, type Offer, wordOffer } from '../../advice/advice.ts';
import { initOffer, restoreOffer } from '../../advice/choices.ts';
import { pendingInit } from '../../advice/on-init.ts';
import { backupListing } from '../../api/backup-rows.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { HelpText } from '../../base/help.ts';
import { printable } from '../../base/layout.ts';
import { joinWords, note, type Words } from '../../base/words.ts';
import type { Stored } from '../../kube/object.ts';
import { type BackupList, listBackups, withMissingLatest } from '../jobs/list.ts';
import { type CopyFlag, copyOption } from '../jobs/use-copy.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterCommand, type Context } from './context.ts';
import { type AsOfFlag, asOfOption, executorAsOfFlags } from './flags.ts';

const HELP: HelpText = {
  details:
    'Runs a temporary Job, which reads the bucket. Other commands take a backup by its ID. ' +
    'A terminal shows only that; a pipe and --output json also have the full name.',
  examples: [
    { comment: 'List the backups of the cluster bao', command: 'kubectl openbao list bao' },
    { comment: 'List them as JSON', command: 'kubectl openbao list -q -o json' },
  ],
};

/** `kubectl openbao list`. */
export function listCommand({ connect, output, process, log, signal }: Context): Command {
  return clusterCommand('list', 'list all backups in the bucket', HELP)
    .addOption(asOfOption())
    .addOption(copyOption())
    .action(async (name: string | undefined, options: AsOfFlag & CopyFlag) => {
      const flags = executorAsOfFlags(options);
      const access = await connect('change');
      const cluster = await findAppliedCluster(access, name, { log, signal });
      const listed = await listBackups(access, cluster, { log, signal, copy: options.copy }, flags);
      const list = (options.copy ?? options.asOf) === undefined ? withMissingLatest(listed, cluster) : listed;
      const offer = wordOffer(offerIn(list, cluster, options), access.typed);
      const choice = ['The latest backup is in doubt. Choose one of these:', describeOffer(offer, new Date())];
      output(list, () =>
        joinWords([describeList(list, process.stdout.isTTY), ...(offer.candidates.length > 0 ? choice : [])], '\n\n'),
      );
    });
}

/**
 * The candidates of a list, with the commands that restore from the same store. A cluster that waits for its first data
 * has others.
 */
export function offerIn(
  { candidates = [], moreCandidates }: BackupList,
  cluster: Stored<OpenBaoCluster>,
  { copy, asOf }: AsOfFlag & CopyFlag,
): Offer {
  if (pendingInit({ cluster }) === undefined) {
    const spec = { cluster: cluster.metadata.name, source: { copy, asOf } };
    return restoreOffer({ candidates, moreCandidates }, { spec });
  }
  const source = copy === undefined ? undefined : { copy };
  return initOffer({ candidates: candidates.map((each) => ({ ...each, source })), moreCandidates }, cluster.metadata);
}

/** The table and the executor's notes. A note keeps its lines: they may list losses, or be commands. */
export function describeList({ backups, notes }: BackupList, isTerminal: boolean): Words {
  const rows = backups.length === 0 ? 'The bucket has no backup of this cluster.' : backupListing(backups, isTerminal);
  return joinWords([rows, ...notes.map((text) => note(text.split('\n').map(printable).join('\n')))], '\n');
}
