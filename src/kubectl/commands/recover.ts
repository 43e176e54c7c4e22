import type { Command } from 'commander';
import { adviceAfterRecovery } from '../../advice/on-backups.ts';
import type { HelpText } from '../../base/help.ts';
import { describeEarlierTarget } from '../../health/earlier-targets.ts';
import type { BackupStatus } from '../../health/history.ts';
import type { CommandFor } from '../../recovery/doubts.ts';
import { mayBeItem } from '../../recovery/kinds/kinds.ts';
import { namespaceIn } from '../../recovery/kv-path.ts';
import { requireFolderFlags } from '../../recovery/recover-folder.ts';
import { copyOption, keyWith } from '../jobs/use-copy.ts';
import { logAttention } from '../render/attention.ts';
import { clusterArgument, type Context, newCommand } from './context.ts';
import { asOfOption, sandboxOption, unsealKeysOption } from './flags.ts';
import { lookInto } from './look-into.ts';
import { recoverInto } from './recover-into.ts';
import type { ClusterBackups, RecoverOptions } from './recover-search.ts';
import { repeatCommand } from './repeat.ts';

const HELP: HelpText = {
  details:
    'Shows what the backup has, without values, and asks before it writes to the running OpenBao. ' +
    'Uses your own token: that of bao login, or BAO_TOKEN. Without one, it logs in as the administrator.',
  examples: [
    {
      comment: 'Recover a folder that was deleted',
      command: 'kubectl openbao recover secret/app/ --recursive',
    },
    {
      comment: 'Recover a secret as it was before it was overwritten',
      command: 'kubectl openbao recover secret/app/db --before 2026-12-18T09:30:00Z',
    },
    { comment: 'Recover a policy', command: 'kubectl openbao recover sys/policies/acl/app' },
    {
      comment: 'Put a folder of the latest backup beside the live one',
      command: 'kubectl openbao recover secret/app/ --recursive --to secret/app-before/',
    },
  ],
};

/** `kubectl openbao recover`. The user's token goes to the live server only. */
export function recoverCommand(context: Context): Command {
  const { output, process, log, signal } = context;
  return newCommand('recover', 'recover secrets, policies, keys, a CA or roles from a backup', HELP)
    .argument('<PATH>', 'path of a secret or folder, as for bao kv get, or of a policy, key or role')
    .addArgument(clusterArgument())
    .option('--recursive', 'recover everything below PATH, and enable its engine if that is gone')
    .option('--to <path>', 'write to this path instead of PATH, also in another engine or namespace')
    .option('--overwrite', 'also replace secrets, policies and roles that differ; never a key')
    .option(
      '--before <time>',
      'use a backup from before a time, such as 2026-12-18T09:30:00Z; default: the latest that has PATH',
    )
    .option('--backup <ID>', 'ID or name of the backup to use')
    .addOption(asOfOption())
    .addOption(copyOption())
    .addOption(unsealKeysOption())
    .addOption(sandboxOption())
    .option('--secret-version <number>', 'version to recover, also from an older backup; default: the latest')
    .option('--file <path>', 'write its values to a new JSON file instead of OpenBao')
    .option('--yes', 'do not ask for confirmation')
    .option('--other-cluster', 'allow a backup of another cluster: for private keys, and to overwrite with --yes')
    .action(async (path: string, _name: unknown, options: RecoverOptions, command: Command) => {
      requireFolderFlags(options, mayBeItem(path));
      await lookInto(context, command, async ({ live, access, cluster, backup, runExecutor }) => {
        const { retentionHeld, earlierTargets } = cluster.status?.backup ?? {};
        const lastGood = retentionHeld?.lastGood;
        const commandFor: CommandFor = (choice) => {
          const operand = choice.path?.slice(namespaceIn(process.env).length) ?? path;
          const changes = {
            backup: choice.backup,
            before: undefined,
            secretVersion: choice.version?.toString() ?? options.secretVersion,
          };
          return repeatCommand('resolveDoubt', command, access, {
            operands: [operand, cluster.metadata.name],
            changes,
          });
        };
        const source: ClusterBackups = {
          runExecutor,
          commandFor,
          lastGood: lastGood && keyWith(cluster, options, lastGood),
          onMiss: () => notSearched(earlierTargets).forEach((line) => log(line)),
          onEngineRecovered: (isNew) => logAttention(adviceAfterRecovery(cluster, isNew), access, log),
        };
        const given = { ...options, backup, path };
        const { report, failure } = await recoverInto(live, source, given, { process, log, signal });
        output(report);
        if (failure !== undefined) throw failure;
      });
    });
}

function notSearched(earlier: BackupStatus['earlierTargets'] = []): string[] {
  if (earlier.length === 0) return [];
  return [
    ...earlier.map((each) => `Not searched: ${describeEarlierTarget(each)}`),
    'For one in the present bucket, add --backup=NAME. ' +
      'For another bucket, see docs/back-up/backups.md#change-the-bucket.',
  ];
}
