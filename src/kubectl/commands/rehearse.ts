import type { Command } from 'commander';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedRehearsal } from '../../api/report.ts';
import { type UnsealKeySource, unsealKeySource } from '../../api/unseal-keys.ts';
import { describeUpgradeRehearsal } from '../../api/upgrade-rehearsal.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import { minorOf } from '../../base/version.ts';
import { warning } from '../../base/words.ts';
import { OPENED_WITH_KEYS } from '../../health/opened-with-keys.ts';
import { OPENED } from '../../health/rehearsals.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { withImageVersion } from '../../model/image-version.ts';
import { UPGRADE_TO_NEXT } from '../../model/sandbox-programs.ts';
import { describeRehearsalRun } from '../../recovery/views/describe-rehearsal.ts';
import type { Access } from '../connection/access.ts';
import { execInSandboxPod, unreadableResult } from '../jobs/exec-executor.ts';
import { failureFrom } from '../jobs/wait-for-job.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterCommand, type Context } from './context.ts';
import { type OpenFlags, unsealKeysOption } from './flags.ts';
import { repeatCommand } from './repeat.ts';

const HELP: HelpText = {
  details:
    'A temporary pod restores a backup into an OpenBao without a network, and checks its data. ' +
    'For a Shamir seal it asks for the unseal keys, and status then shows when they last opened a backup. ' +
    'With --upgrade-to, the present version and the new one get the same questions, ' +
    'and the answers that differ are listed. The servers and the spec stay as they are.',
  examples: [
    {
      comment: 'Do the unseal keys open the latest backup, and does it have this secret?',
      command: 'kubectl openbao rehearse --secret secret/app/db',
    },
    {
      comment: 'What would an upgrade of the cluster bao change?',
      command: 'kubectl openbao rehearse bao --upgrade-to 2.7.4',
    },
  ],
};

interface RehearseFlags extends OpenFlags {
  readonly upgradeTo?: string;
  readonly backup?: string;
  readonly secret?: string;
}

/** `kubectl openbao rehearse`. */
export function rehearseInPodCommand(context: Context): Command {
  const { connect, output, process, log, signal } = context;
  return clusterCommand('rehearse', 'prove that a backup restores, or try an upgrade on it', HELP)
    .option('--backup <name>', 'ID or name of the backup; default: the latest')
    .option('--secret <path>', 'a secret that has to be in it; default: spec.backup.rehearsal.secretPath')
    .option('--upgrade-to <version>', 'the new version, or the whole name of its image')
    .addOption(unsealKeysOption())
    .action(async (name: string | undefined, options: RehearseFlags, command: Command) => {
      const { upgradeTo } = options;
      const nextImage = upgradeTo === undefined ? undefined : imageChoice(upgradeTo);
      const keys = observed(unsealKeySource(options.unsealKeysFile, process, { log, signal }));
      const access = await connect('change');
      const cluster = await findAppliedCluster(access, name, { log, signal });
      const report = await execInSandboxPod(access, cluster, executorArguments(options), {
        log,
        signal,
        unsealKeys: keys.source,
        nextImage,
        commandFor: ({ key, id = key }) =>
          repeatCommand('readCandidate', command, access, {
            operands: [cluster.metadata.name],
            changes: { backup: id },
          }),
      });
      const failure = report.failure && failureFrom(report.failure);
      if (nextImage) {
        const { upgradeRehearsal = unreadableResult() } = report;
        output(upgradeRehearsal, () => describeUpgradeRehearsal(upgradeRehearsal));
      } else {
        const { rehearsal = unreadableResult() } = report;
        if (keys.wereAsked() && rehearsal.level >= OPENED) await recordOpening(access, cluster, rehearsal, context);
        output(rehearsal, () => describeRehearsalRun(rehearsal, failure));
      }
      if (failure !== undefined) throw failure;
    });
}

function executorArguments({ upgradeTo, secret, backup = 'latest' }: RehearseFlags): [string, ...string[]] {
  const purpose = upgradeTo === undefined ? '--for-plugin' : UPGRADE_TO_NEXT;
  return ['rehearse', purpose, ...(secret === undefined ? [] : [`--secret=${secret}`]), '--', backup];
}

/** A source of keys that tells whether a backup has needed it. */
function observed(source: UnsealKeySource): { readonly source: UnsealKeySource; readonly wereAsked: () => boolean } {
  let wereAsked = false;
  return {
    source: (threshold, asking) => {
      wereAsked = true;
      return source(threshold, asking);
    },
    wereAsked: () => wereAsked,
  };
}

/** Tells the operator that unseal keys have opened a backup. The result stands even if that is not allowed. */
async function recordOpening(
  { client }: Pick<Access, 'client'>,
  { metadata: { name, namespace, uid } }: Stored<OpenBaoCluster>,
  { key, finished, level }: ReportedRehearsal,
  { log, signal }: Pick<Context, 'log' | 'signal'>,
): Promise<void> {
  const annotations = { [OPENED_WITH_KEYS]: JSON.stringify({ time: finished, backup: key, level }) };
  try {
    await client.patch(OpenBaoClusters, { name, namespace }, { metadata: { uid, annotations } }, signal);
  } catch (error) {
    signal.throwIfAborted();
    log(warning(`status will not show this rehearsal: ${messageOf(error)}`));
  }
}

/**
 * Turns `--upgrade-to` into a function that gives the new image. A version takes the place of the present one in the
 * image of the sandbox.
 */
function imageChoice(given: string): (image: string) => string {
  if (minorOf(given) !== undefined) return (image) => withImageVersion(image, given.replace(/^v/, ''));
  if (/^[^\s]+[:@][\w.:-]+$/.test(given)) return () => given;
  throw new Failure('config', `--upgrade-to: ${given} is neither a version nor an image with a tag`, {
    hint: 'Write it like 2.7.4 or openbao/openbao:2.7.4.',
  });
}
