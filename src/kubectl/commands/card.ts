import type { Command } from 'commander';
import type { HelpText } from '../../base/help.ts';
import { type CopyFlag, copyOption } from '../jobs/use-copy.ts';
import { describeCard } from '../render/card.ts';
import { kubernetesStepOf, stepsOf } from '../render/card-steps.ts';
import { readCard } from '../state/card.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterCommand, type Context } from './context.ts';

const HELP: HelpText = {
  details:
    'One page for the safe, without secrets: where the backups are, which seal key they need, ' +
    'and the commands that restore them in a new Kubernetes cluster, or on a machine with Docker. ' +
    'Print it again after you change the bucket or the seal key.',
  examples: [{ comment: 'Save the card for printing', command: 'kubectl openbao card > openbao-card.txt' }],
};

/** `kubectl openbao card`. */
export function cardCommand({ connect, output, log, signal }: Context): Command {
  return clusterCommand('card', 'print instructions for the day when Kubernetes is gone', HELP)
    .addOption(copyOption())
    .action(async (name: string | undefined, { copy }: CopyFlag) => {
      const access = await connect('read');
      const card = await readCard(access, await findAppliedCluster(access, name, { log, signal }), copy);
      output({ ...card, kubernetes: kubernetesStepOf(card), steps: stepsOf(card) }, () =>
        describeCard(card, new Date()),
      );
    });
}
