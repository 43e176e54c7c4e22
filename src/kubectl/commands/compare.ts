import type { Command } from 'commander';
import type { Candidate } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { readCompared, type Compared } from '../../api/difference.ts';
import { unsealKeySource } from '../../api/unseal-keys.ts';
import { Failure } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import type { Stored } from '../../kube/object.ts';
import { describeCompared } from '../../recovery/describe-compared.ts';
import { readPermissions } from '../../recovery/live/permissions.ts';
import type { Access } from '../connection/access.ts';
import { execInSandboxPod, type ExecOptions } from '../jobs/exec-executor.ts';
import { copyOption, keyWith, type CopyFlag } from '../jobs/use-copy.ts';
import { withLiveServer } from '../live/session.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import {
  asOfFlags,
  asOfOption,
  sandboxOption,
  unsealKeysOption,
  type AsOfFlag,
  type OpenFlags,
} from './flags.ts';
import { clusterArgument, newCommand, type Context } from './context.ts';
import { repeatCommand } from './repeat.ts';

type CompareFlags = AsOfFlag & CopyFlag & OpenFlags;

/** A token that may read snapshots can read all data, and so may see all names. */
const SNAPSHOT = 'sys/storage/raft/snapshot';

const HELP: HelpText = {
  details: `Lists the secrets engines, auth methods, policies and secrets that were added (+), removed (-) or changed (~). Values are never shown. Your token needs read on ${SNAPSHOT}.`,
  examples: [
    { comment: 'What has changed since a backup?', command: 'kubectl openbao compare kqzmtbxw latest' },
  ],
};

/** `kubectl openbao compare`. */
export function compareCommand(context: Context): Command {
  return newCommand('compare', 'show the differences between two backups', HELP)
    .argument('<BACKUP>', 'ID or name of a backup, or latest')
    .argument('<OTHER>', 'ID or name of the other backup')
    .addArgument(clusterArgument())
    .addOption(asOfOption())
    .addOption(copyOption())
    .addOption(unsealKeysOption())
    .addOption(sandboxOption())
    .action(async function (one: string, other: string, name: string | undefined, options: CompareFlags) {
      const flags = asOfFlags(options);
      const unsealKeys = unsealKeySource(options.unsealKeysFile, context.process, context);
      const access = await context.connect('change');
      const cluster = await findAppliedCluster(access, name, context);
      const args = [...flags, '--', ...[one, other].map((backup) => keyWith(cluster, options, backup))];
      const commandFor = ({ key, id = key }: Candidate): string => {
        const backups = [one, other].map((backup) => (backup === 'latest' ? id : backup));
        return repeatCommand(this, access, [...backups, cluster.metadata.name]);
      };
      const compared = await compare(access, cluster, args, {
        ...context,
        copy: options.copy,
        sandbox: options.sandbox,
        unsealKeys,
        commandFor,
      });
      context.output(compared, () => describeCompared(compared));
    });
}

/**
 * Compares two backups by their contents.
 * @throws {Failure} `server-forbidden` for users who may not see all names
 */
async function compare(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  args: readonly string[],
  options: Context & ExecOptions,
): Promise<Compared> {
  const { process, log, signal } = options;
  await withLiveServer(access, cluster, { env: process.env, log, signal }, async (live) => {
    const permissions = await readPermissions(live);
    if (await permissions.allow('read', SNAPSHOT)) return;
    throw new Failure('server-forbidden', 'your token may not see the names of all secrets', {
      hint: `Its policy needs: path "${SNAPSHOT}" { capabilities = ["read"] }`,
    });
  });
  const { compared } = await execInSandboxPod(access, cluster, ['compare', ...args], options);
  const found = readCompared(compared);
  if (found !== undefined) return found;
  throw new Failure('config', 'the backup executor sent no result that this plugin can read', {
    hint: 'It has another version than this plugin: upgrade the older one.',
  });
}
