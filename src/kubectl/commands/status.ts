import type { Command } from 'commander';
import { action, commandForUser, commandOf } from '../../advice/actions.ts';
import type { HelpText } from '../../base/help.ts';
import { sentences, warning, type Words, words } from '../../base/words.ts';
import { hasFinalizer } from '../../kube/finalizers.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { keyFileOf } from '../../seal-keys/keys.ts';
import { NOT_SAVED } from '../../seal-keys/saved.ts';
import { type Access, flagsTo, type ReadOnlyClient } from '../connection/access.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import { describeClusters } from '../render/cluster-table.ts';
import { describeCluster } from '../render/status.ts';
import { readClusterStates } from '../state/cluster-state.ts';
import { findCluster, listClusters, OTHER_NAMESPACES_HINT, withWriteTimes } from '../state/find-cluster.ts';
import { listKeptKeys } from '../state/kept-keys.ts';
import { clusterCommand, type Context } from './context.ts';
import { type OperatorFlags, operatorNamespaceOption } from './flags.ts';
import { listRollBacks } from './roll-back/record.ts';

interface StatusFlags extends OperatorFlags {
  readonly allNamespaces?: boolean;
}

const HELP: HelpText = {
  details:
    'Changes nothing. Also checks the Secret of the seal key and whether the operator runs, if you may read them. ' +
    'With --output json and without CLUSTER it prints a list. ' +
    'It cannot see a deleted secret or a leaked seal key: docs/outage/disasters.md has the commands for those.',
  examples: [
    { comment: 'Show the cluster of this namespace', command: 'kubectl openbao status' },
    { comment: 'List all clusters as JSON', command: 'kubectl openbao status -A -o json' },
  ],
};

/** `kubectl openbao status`. */
export function statusCommand({ connect, output, process, log }: Context): Command {
  return clusterCommand('status', 'show members, seal, backups, and what needs attention', HELP)
    .option('-A, --all-namespaces', 'list the clusters of all namespaces')
    .addOption(operatorNamespaceOption())
    .action(async (name: string | undefined, { allNamespaces = false, operatorNamespace }: StatusFlags) => {
      const access = await connect('read');
      const namespace = allNamespaces ? undefined : access.namespace;
      const leftovers = [
        ...(allNamespaces ? [] : await heldKeys(access)),
        ...(await cutOffRollBacks(access, namespace)),
      ];
      for (const line of leftovers) log(warning(line));
      const clusters = name === undefined ? await listClusters(access, namespace) : [await findCluster(access, name)];
      const now = new Date();
      const states = await readClusterStates(access, await withWriteTimes(access, clusters), {
        namespace,
        operatorNamespace,
        now,
      });
      const overviews = states.map(overviewOf);
      const [first] = overviews;
      output(name === undefined ? overviews : first, () => {
        if (first === undefined) return describeEmpty(namespace);
        return overviews.length === 1
          ? describeCluster(first, now)
          : describeClusters(overviews, now, access.typed, process.stdout.isTTY);
      });
    });
}

/** The seal keys whose finalizer holds up a deletion, which may be that of the whole namespace. */
async function heldKeys(access: Access<ReadOnlyClient>): Promise<Words[]> {
  return (await listKeptKeys(access))
    .filter(({ secret }) => secret.metadata.deletionTimestamp !== undefined && hasFinalizer(secret, NOT_SAVED))
    .map(({ cluster, secret }) => {
      const save = commandOf(action('saveSealKey', { cluster, file: keyFileOf(cluster) }), access.typed);
      const why = `Secret ${secret.metadata.name} is being deleted, and has the only copy of a key that backups need`;
      return `${why}. The deletion continues once you have saved it:\n  ${save}`;
    });
}

/** The roll-backs that have deleted their cluster, and not created it again. Others show in the cluster's status. */
async function cutOffRollBacks(
  { client, typed }: Access<ReadOnlyClient>,
  namespace: string | undefined,
): Promise<Words[]> {
  const lines: Words[] = [];
  for (const { ref, version } of await listRollBacks(client, namespace)) {
    if ((await client.get(OpenBaoClusters, ref)) !== undefined) continue;
    const flags = namespace === undefined ? flagsTo(ref.namespace ?? '', typed) : typed;
    const finish = commandOf(action('rollBack', { cluster: ref.name }), flags);
    const state = `${ref.name} is down for a roll-back to OpenBao ${version}`;
    lines.push(`${state}. If its command no longer runs, finish it: ${finish}`);
  }
  return lines;
}

const IF_LOST = sentences(
  'If it was lost, apply its manifest,',
  words`and run ${commandForUser('loadSealKey', { fromFile: true })}: see docs/outage/disasters.md.`,
);

function describeEmpty(namespace: string | undefined): Words {
  return namespace === undefined
    ? 'There is no OpenBaoCluster.'
    : words`There is no OpenBaoCluster in the namespace ${namespace}. ${OTHER_NAMESPACES_HINT}\n${IF_LOST}`;
}
