import type { Command } from 'commander';
import { adviceAfterRecovery } from '../../advice/on-backups.ts';
import type { HelpText } from '../../base/help.ts';
import { describeEarlierTarget } from '../../health/earlier-targets.ts';
import type { BackupStatus } from '../../health/history.ts';
import type { CommandFor } from '../../recovery/common/doubts.ts';
import { applyChoice, RECOVER_FLAGS, requireRecoverFlags } from '../../recovery/common/flags.ts';
import { mayBeItem } from '../../recovery/kinds/kinds.ts';
import { withProduct } from '../../recovery/live/identity.ts';
import { LeaderNode } from '../../recovery/live/leader.ts';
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
  const recover = newCommand('recover', 'recover secrets, policies, keys, a CA or roles from a backup', HELP);
  for (const { flags, description } of Object.values(RECOVER_FLAGS)) recover.option(flags, description);
  return recover
    .argument('<PATH>', 'path of a secret or folder, as for bao kv get, or of a policy, key or role')
    .addArgument(clusterArgument())
    .addOption(asOfOption())
    .addOption(copyOption())
    .addOption(unsealKeysOption())
    .addOption(sandboxOption())
    .action(async (path: string, _name: unknown, options: RecoverOptions, command: Command) => {
      requireRecoverFlags(options, { mayBeItem: mayBeItem(path) });
      await lookInto(context, command, async ({ live, access, cluster, backup, runExecutor }) => {
        const { retentionHeld, earlierTargets } = cluster.status?.backup ?? {};
        const lastGood = retentionHeld?.lastGood;
        const commandFor: CommandFor = (choice) => {
          const { path: operand, ...changes } = applyChoice(choice, { ...options, path }, live.namespace);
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
          stepAfterEngine: (isNew) => {
            const advice = adviceAfterRecovery(cluster, isNew);
            return advice.length === 0 ? undefined : () => logAttention(advice, access, log);
          },
        };
        const given = { ...options, backup, path };
        using node = new LeaderNode(live.node, { log, signal });
        const server = await withProduct({ ...live, node });
        const { report, failure } = await recoverInto(server, source, given, { process, log, signal });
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
