/** What a restore into external servers needs from its user. A refusal lists all of it at once. */
import { action, commandOf } from '../../advice/actions.ts';
import { type ExternalServers, externalServersOf, hasShamirSeal } from '../../advice/on-external.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { PartialSpec } from '../../api/restore.ts';
import { Failure, type FailureCode } from '../../base/failure.ts';
import { isOfOtherCluster, regularBackups } from '../../health/history.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import type { Access } from '../connection/access.ts';
import type { RestoreLogin } from '../state/earlier-restores.ts';

type Cluster = Pick<OpenBaoCluster, 'spec' | 'status'> & { readonly metadata: { readonly name: string } };
type Given = RestoreLogin & { readonly partial?: PartialSpec | undefined };

/** Something that is missing. */
interface Lack {
  /** Scripts know all but a missing token as a restore that has failed. */
  readonly code: FailureCode;
  readonly says: string;
  readonly fix: string;
}

const MISSING_TOKEN: Lack = {
  code: 'config',
  says: '--token-secret: is needed, since the operator has no login to external servers',
  fix:
    'With --token-secret, name a Secret that has, under the key token, ' +
    'an OpenBao token with the capability update on sys/storage/raft/snapshot.',
};

const MISSING_FORCE: Lack = {
  code: 'restore-refused',
  says: '--force: is needed, since the servers have other unseal keys than the backups',
  fix: 'With --force, the token needs update on sys/storage/raft/snapshot-force, and you need the keys of the backup.',
};

const MISSING_KEYS: Lack = {
  code: 'restore-refused',
  says: '--unseal-keys-file: is needed, since a partial restore has to open the data of external servers',
  fix:
    'Run the command in a terminal and enter the unseal keys, or give them with --unseal-keys-file. ' +
    '--unseal-keys-secret names a Secret that has them under the key keys, one on each line.',
};

const MISSING_SEAL: Lack = {
  code: 'restore-refused',
  says: 'spec.backup.rehearsal.sealSecretRef: is needed, since a partial restore has to open the data',
  fix: 'Name a Secret with the seal of the servers there. Only a Shamir seal needs none.',
};

/**
 * Verifies that the flags fit the cluster, and that nothing is known to keep the restore from starting.
 * @throws {Failure} `config` or `restore-refused`, with all that is missing
 */
export function requireAllGiven(access: Pick<Access, 'typed'>, cluster: Cluster, given: Given): void {
  const servers = externalServersOf(cluster);
  if (given.force) requireForceFits(servers, given);
  if (servers === undefined) return;
  const missing = [
    ...(given.tokenSecret === undefined ? [MISSING_TOKEN] : []),
    ...(given.partial ? lacksOfPartial(cluster, servers, given.partial) : lacksOfWhole(cluster, servers, given)),
  ];
  if (missing[0] === undefined) return;
  // Alone that refuses nothing: the status lags behind an initialization, and the restore waits for the servers.
  if (servers.external?.isEmpty) missing.push(notInitialized(access, cluster));
  throw new Failure(missing[0].code, missing.map(({ says }) => says).join('; '), {
    hint: missing.map(({ fix }) => fix).join('\n'),
  });
}

function requireForceFits(servers: ExternalServers | undefined, { partial }: Given): void {
  if (partial) throw new Failure('config', '--force: a partial restore is never forced', { hint: 'Leave it out.' });
  if (servers === undefined)
    throw new Failure('config', '--force: is only for external servers', {
      hint: 'Apply an OpenBaoRestore with spec.force: true.',
    });
}

function lacksOfWhole(cluster: Cluster, servers: ExternalServers, { force }: Given): Lack[] {
  return !force && needsForce(cluster, servers) ? [MISSING_FORCE] : [];
}

/** Whether a Secret has the seal or the unseal keys for a partial restore into external servers. */
export function hasSealInSecret(cluster: Pick<OpenBaoCluster, 'spec'>, partial: PartialSpec): boolean {
  return (shownSpecOf(cluster).backup?.rehearsal?.sealSecretRef ?? partial.unsealKeysSecretRef) !== undefined;
}

function lacksOfPartial(cluster: Cluster, servers: ExternalServers, partial: PartialSpec): Lack[] {
  if (hasSealInSecret(cluster, partial)) return [];
  if (servers.external?.sealType === undefined) return partial.typedUnsealKeys ? [] : [MISSING_KEYS, MISSING_SEAL];
  if (!hasShamirSeal(servers)) return [MISSING_SEAL];
  return partial.typedUnsealKeys ? [] : [MISSING_KEYS];
}

/** Whether none of the known backups has the unseal keys of the servers. */
function needsForce({ status = {} }: Cluster, servers: ExternalServers): boolean {
  const backups = regularBackups(status.backup ?? {});
  const isOther = ({ key }: { readonly key: string }): boolean =>
    servers.external?.isEmpty === true || isOfOtherCluster(key, status.clusterId);
  const hasLostData = status.backup?.predecessor !== undefined || servers.external?.isEmpty === true;
  return hasShamirSeal(servers) && hasLostData && backups.length > 0 && backups.every(isOther);
}

function notInitialized({ typed }: Pick<Access, 'typed'>, { metadata: { name } }: Cluster): Lack {
  return {
    code: 'restore-refused',
    says: 'the servers are not initialized, and only a running one takes a backup',
    fix: `${commandOf(action('status', { cluster: name }), typed)} prints all steps.`,
  };
}
