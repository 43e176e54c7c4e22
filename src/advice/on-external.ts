/** The way back for external servers that have lost their data. The operator neither initializes nor unseals them. */
import { isExternal, type OpenBaoCluster } from '../api/cluster/resource.ts';
import type { ClusterStatus } from '../api/cluster/status.ts';
import { cliOf } from '../api/product.ts';
import { type BackupStatus, regularBackups } from '../health/history.ts';
import { lastOpenedWithKeys } from '../health/opened-with-keys.ts';
import { type Action, action, commandOf } from './actions.ts';
import type { Advice } from './advice.ts';
import type { Subject } from './subject.ts';

/** What is known about external servers. */
export type ExternalServers = Pick<ClusterStatus, 'external' | 'product'>;

/** The servers of a cluster with `spec.external`; undefined for any other cluster. */
export function externalServersOf(cluster: Pick<OpenBaoCluster, 'spec' | 'status'>): ExternalServers | undefined {
  return isExternal(cluster) ? (cluster.status ?? {}) : undefined;
}

/** Whether the servers are known to have a Shamir seal. */
export function hasShamirSeal({ external }: ExternalServers): boolean {
  return external?.sealType === 'shamir';
}

const TOKEN_SECRET = 'restore-login';

/** A command of the server's own program, in its pod if that is known. */
function onServer({ external }: ExternalServers, command: Action): Action {
  return external?.pod === undefined
    ? command
    : action('runInPod', { pod: external.pod, command: commandOf(command, []) });
}

const unseal = (servers: ExternalServers): Action =>
  onServer(servers, action('unseal', { program: cliOf(servers.product) }));

/** The commands that unseal the sealed servers, each in its pod if those are known. */
export function unsealEach(servers: ExternalServers): Action[] {
  const pods = servers.external?.sealedPods ?? [undefined];
  return pods.map((pod) => unseal({ ...servers, external: { pod } }));
}

/** Steps in words, and their commands in the same order. */
type Steps = Required<Pick<Advice, 'items' | 'actions'>>;

/**
 * The steps that restore a backup into servers that run with other data, up to a new backup.
 * @param backup undefined for the latest
 */
export function stepsToReplaceData(servers: ExternalServers, cluster: string, backup: string | undefined): Steps {
  const isShamir = hasShamirSeal(servers);
  const pod = servers.external?.pod;
  const restart = isShamir
    ? 'When the restore asks for it, restart the server from a second terminal, and enter the unseal keys of the ' +
      'BACKUP, one for each run. Do so on each server.'
    : 'Restart each server, standbys first.';
  return {
    items: [
      `Put a token that the servers accept NOW into the Secret ${TOKEN_SECRET}, such as their new root token.`,
      isShamir
        ? 'Restore. It needs --force, since the servers have other unseal keys than the backup.'
        : 'Restore. The servers need the seal key of the backup.',
      restart,
      'Back up. All logins are then those of the backup again.',
    ],
    actions: [
      action('createSecret', { name: TOKEN_SECRET, purpose: 'token' }),
      action('restore', { cluster, backup, tokenSecret: TOKEN_SECRET, force: isShamir, wait: true }),
      ...(pod === undefined ? [] : [action('deletePods', { pods: [pod] })]),
      ...(isShamir ? [unseal(servers)] : []),
      action('backUp', { cluster }),
    ],
  };
}

/** The whole way back for external servers that are all empty; undefined for others, and without a backup. */
export function wayForEmptyServers(
  servers: ExternalServers | undefined,
  status: BackupStatus,
  cluster: string,
): Advice | undefined {
  const [latest] = regularBackups(status);
  if (servers?.external?.isEmpty !== true || latest === undefined) return undefined;
  const isShamir = hasShamirSeal(servers);
  const initialize = action('initialize', { program: cliOf(servers.product), withOneKey: isShamir });
  const { items, actions } = stepsToReplaceData(servers, cluster, undefined);
  return {
    says:
      `the servers are empty, and the bucket has backups, the latest from ${latest.time}. ` +
      'If a disk with their data still exists, start them on that. Otherwise restore the backup',
    items: [
      `Initialize ${isShamir ? 'and unseal ' : ''}one server. Its new key and root token serve only the restore.`,
      ...items,
    ],
    actions: [onServer(servers, initialize), ...(isShamir ? [unseal(servers)] : []), ...actions],
  };
}

/** Advice on external servers that are all empty, although the bucket has backups. */
export function adviceOnEmptyServers({ cluster, names, status }: Subject): Advice[] {
  const way = wayForEmptyServers(externalServersOf(cluster), status.backup ?? {}, names.cluster);
  return way === undefined ? [] : [{ ...way, says: `${way.says}:` }];
}

/** A hint for servers with a Shamir seal, until a person has opened one of their backups. */
export function hintOnUnprovenKeys({ cluster, names, status }: Subject): Advice[] {
  const servers = externalServersOf(cluster);
  const { lastSuccess, predecessor } = status.backup ?? {};
  if (servers === undefined || !hasShamirSeal(servers) || servers.external?.isEmpty === true) return [];
  if (lastSuccess === undefined || (lastOpenedWithKeys(cluster) ?? predecessor) !== undefined) return [];
  const says = 'No backup has been opened yet, since only people have the unseal keys. To prove the keys and the data:';
  return [{ says, actions: [action('rehearse', { cluster: names.cluster })] }];
}
