import type { Command } from 'commander';
import { action, commandOf } from '../../advice/actions.ts';
import type { HelpText } from '../../base/help.ts';
import { confirm } from '../../base/prompt.ts';
import { sleep } from '../../base/time.ts';
import { kubectlExec } from '../connection/exec.ts';
import { runListing } from '../jobs/list.ts';
import { type Commands, comparisonData, describeNewerBackup } from '../rescue/behind.ts';
import { describeResult } from '../rescue/describe.ts';
import type { RescueFlags } from '../rescue/plan.ts';
import { rescue, type RescueContext, untilRescued } from '../rescue/rescue.ts';
import { serversThrough } from '../rescue/servers.ts';
import { findCluster } from '../state/find-cluster.ts';
import { requireSameOperator } from '../state/operator.ts';
import { clusterCommand, type Context } from './context.ts';

const HELP: HelpText = {
  details:
    'Shows what each member has, compares that with the latest backup in the bucket, and asks first. ' +
    'Then it copies the data of the ' +
    'survivors, checks that the other members start empty, restarts the survivors as a cluster of their own, ' +
    'and waits until the others have ' +
    'joined. It deletes no disk. After an interruption, run it again.',
  examples: [
    { comment: 'Most members have lost their volumes', command: 'kubectl openbao rescue' },
    {
      comment: 'Their nodes are dead, and switched off',
      command: 'kubectl openbao rescue --lost=bao-0,bao-2',
    },
  ],
};

const QUESTION = {
  prompt: 'Type yes to rescue the cluster',
  expected: 'yes',
  otherwise: 'nothing was changed',
};

const IF_MISSING =
  '. If it is missing, an unused disk or the backup may have it. To restore the backup, and lose all later writes:';

/** `kubectl openbao rescue`. */
export function rescueCommand({ connect, output, process, log, signal }: Context): Command {
  return clusterCommand('rescue', 'recover a lost quorum from the surviving members', HELP)
    .option(
      '--lost <members>',
      'members that are permanently lost although they have a volume, separated by commas',
      (value, before: readonly string[] | undefined) => [...(before ?? []), ...value.split(',')],
    )
    .option('--allow-behind', 'continue although a backup, an unused disk or a sealed member may have newer data')
    .option('--skip-copy', 'keep no copy of the data; only if you have a snapshot of the volume')
    .option('--assume-empty', 'do not wait for members that cannot start; only if every new claim gets an empty volume')
    .option('--yes', 'do not ask for confirmation')
    .action(async (name: string | undefined, options: RescueFlags & { readonly yes?: boolean }) => {
      const access = await connect('change');
      const cluster = await findCluster(access, name);
      requireSameOperator(cluster);
      const own = { cluster: cluster.metadata.name };
      const commands: Commands = {
        // Without --yes: the next run has another question.
        rescueWith: (flag) => commandOf(action('rescue', { ...options, ...own, [flag]: true }), access.typed),
        restore: (backup) => commandOf(action('restore', { ...own, backup }), access.typed),
        startFrom: (disks) => commandOf(action('startFromDisks', { ...own, disks }), access.typed),
      };
      const ctx: RescueContext = {
        commands,
        listBucket: (limit) => runListing(access, cluster, { log, signal: limit }),
        client: access.client,
        namespace: access.namespace,
        log,
        signal,
        sleep,
        now: () => new Date(),
        isTerminal: process.stderr.isTTY,
        servers: serversThrough(kubectlExec(access), signal),
        confirm: () => (options.yes === true ? Promise.resolve() : confirm(QUESTION, process, signal)),
      };
      const plan = await rescue(ctx, cluster, options);
      // Before the wait, which may fail or be interrupted.
      for (const text of [describeResult(plan, access.typed), describeNewerBackup(plan.comparison, commands)])
        if (text !== '') log(text);
      const leader = await untilRescued(ctx, cluster, plan);
      const backUp = commandOf(action('backUp', own), access.typed);
      const usual = cluster.status?.backup === undefined ? '' : `, and back up:\n  ${backUp}`;
      // A backup of the older data would become the latest.
      const { backup, difference } = plan.comparison;
      const next = backup && difference ? `${IF_MISSING}\n  ${commands.restore(backup.key)}` : usual;
      output(
        {
          cluster: cluster.metadata.name,
          leader,
          survivors: plan.survivors,
          lost: plan.lost.map(({ name: member, volume }) => ({ name: member, volume })),
          bucket: comparisonData(plan.comparison),
        },
        () => `${cluster.metadata.name} is Ready. Read a secret that was written recently${next}`,
      );
    });
}
