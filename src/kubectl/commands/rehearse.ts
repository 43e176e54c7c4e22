import type { Command } from 'commander';
import { commandForUser } from '../../advice/actions.ts';
import { unsealKeySource } from '../../api/unseal-keys.ts';
import { describeUpgradeRehearsal } from '../../api/upgrade-rehearsal.ts';
import { Failure } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import { minorOf } from '../../base/version.ts';
import { words } from '../../base/words.ts';
import { withImageVersion } from '../../model/image-version.ts';
import { UPGRADE_TO_NEXT } from '../../model/sandbox-programs.ts';
import { execInSandboxPod, unreadableResult } from '../jobs/exec-executor.ts';
import { failureFrom } from '../jobs/wait-for-job.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterCommand, type Context } from './context.ts';
import { type OpenFlags, unsealKeysOption } from './flags.ts';
import { repeatCommand } from './repeat.ts';

const HELP: HelpText = {
  details:
    'A temporary pod opens a backup with the present version and with the new one, asks both the same questions, ' +
    'and lists the answers that differ. The cluster and its spec stay as they are.',
  examples: [
    {
      comment: 'What would an upgrade of the cluster bao change?',
      command: 'kubectl openbao rehearse bao --upgrade-to 2.6.6',
    },
  ],
};

interface RehearseFlags extends OpenFlags {
  readonly upgradeTo?: string;
  readonly backup?: string;
}

/** `kubectl openbao rehearse`. */
export function rehearseUpgradeCommand({ connect, output, process, log, signal }: Context): Command {
  return clusterCommand('rehearse', 'try an upgrade on a backup', HELP)
    .option('--upgrade-to <version>', 'the new version, or the whole name of its image')
    .option('--backup <name>', 'ID or name of the backup; default: the latest')
    .addOption(unsealKeysOption())
    .action(async (name: string | undefined, options: RehearseFlags, command: Command) => {
      const nextImage = imageChoice(options.upgradeTo);
      const unsealKeys = unsealKeySource(options.unsealKeysFile, process, { log, signal });
      const access = await connect('change');
      const cluster = await findAppliedCluster(access, name, { log, signal });
      const args = ['rehearse', UPGRADE_TO_NEXT, '--', options.backup ?? 'latest'] as const;
      const { upgradeRehearsal: result = unreadableResult(), failure } = await execInSandboxPod(access, cluster, args, {
        log,
        signal,
        unsealKeys,
        nextImage,
        commandFor: ({ key, id = key }) =>
          repeatCommand('readCandidate', command, access, {
            operands: [cluster.metadata.name],
            changes: { backup: id },
          }),
      });
      output(result, () => describeUpgradeRehearsal(result));
      if (failure !== undefined) throw failureFrom(failure);
    });
}

/**
 * Turns `--upgrade-to` into a function that gives the new image. A version takes the place of the present one in the
 * image of the sandbox.
 */
function imageChoice(given: string | undefined): (image: string) => string {
  if (given === undefined) {
    const start = commandForUser('startJob', { cronJob: 'CLUSTER-rehearsal', prefix: 'rehearse' });
    throw new Failure('config', '--upgrade-to is missing', {
      hint: words`Name the new version. For restores, set spec.backup.rehearsal. To rehearse one now: ${start}`,
    });
  }
  if (minorOf(given) !== undefined) return (image) => withImageVersion(image, given.replace(/^v/, ''));
  if (/^[^\s]+[:@][\w.:-]+$/.test(given)) return () => given;
  throw new Failure('config', `--upgrade-to: ${given} is neither a version nor an image with a tag`, {
    hint: 'Write it like 2.6.6 or openbao/openbao:2.6.6.',
  });
}
