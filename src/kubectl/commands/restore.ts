import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import type { Question } from '../../base/prompt.ts';
import { sleep } from '../../base/time.ts';
import { formatBytes } from '../../base/units.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { hasEnded, OpenBaoRestores } from '../../model/restores.ts';
import type { Stored } from '../../kube/object.ts';
import type { Access } from '../connection/access.ts';
import { warningsAbout, type SelectedBackup } from '../state/choose-backup.ts';
import { shownSpecOf } from '../state/cluster-state.ts';
import { ageOf, stampOf, wrap } from '../render/text.ts';

/** What a restore logs in with. */
export interface Login {
  /** Name of a Secret with a token. */
  readonly tokenSecret?: string | undefined;
}

/**
 * Makes sure that a restore can log in.
 * @throws {Failure} `config` for external servers without a token, to which the operator has no login
 */
export function requireLogin(cluster: Pick<OpenBaoCluster, 'spec'>, { tokenSecret }: Login): void {
  if (!isExternal(cluster) || tokenSecret !== undefined) return;
  throw new Failure(
    'config',
    '--token-secret: is needed, since the operator has no login to external servers',
    {
      hint: 'Name a Secret that has, under the key token, an OpenBao token with the capability update on sys/storage/raft/snapshot.',
    },
  );
}

/** What a restore would do, to read before one agrees. */
export function describeRestore(
  cluster: Stored<OpenBaoCluster>,
  { source, known }: SelectedBackup,
  now: Date,
): string {
  const { name, namespace } = cluster.metadata;
  const hasBackups = shownSpecOf(cluster).backup !== undefined;
  const which =
    source.key ??
    (source.before === undefined ? 'the latest in the bucket' : `the latest before ${source.before}`);
  const details =
    known && `made ${ageOf(known.time, now)} ago (${known.time}), ${known.kind}, ${formatBytes(known.bytes)}`;
  return [
    wrap(
      `This replaces ALL data of the cluster ${name} in the namespace ${namespace}: secrets, policies, auth methods, tokens.`,
      0,
    ),
    '',
    wrap(which, 10, 'Backup'),
    ...(details === undefined ? [] : [wrap(details, 10)]),
    ...warningsOf(cluster, source).map((warning) => wrap(warning, 10, 'Warning')),
    wrap(`everything written since ${known?.time ?? 'that backup'}`, 10, 'Lost'),
    wrap(
      hasBackups
        ? 'the present data is backed up first: restore that backup to return to it'
        : 'not possible: without spec.backup the present data is not backed up first',
      10,
      'Undo',
    ),
  ].join('\n');
}

function warningsOf({ status }: Stored<OpenBaoCluster>, { key }: SelectedBackup['source']): string[] {
  return key === undefined ? [] : warningsAbout(key, status?.backup);
}

/** Asks for the name of the cluster, so that an answer out of habit replaces nothing. */
export function restoreQuestion({ metadata: { name } }: Stored<OpenBaoCluster>): Question {
  return {
    prompt: 'Type the name of the cluster to restore it',
    expected: name,
    otherwise: 'nothing was restored',
  };
}

/**
 * Has the operator restore a cluster.
 * @throws {Failure} `config` when it is no longer the cluster that was shown
 */
export async function createRestore(
  { client }: Pick<Access, 'client'>,
  { metadata }: Stored<OpenBaoCluster>,
  { source }: SelectedBackup,
  { tokenSecret, signal }: Login & { readonly signal: AbortSignal },
): Promise<Stored<OpenBaoRestore>> {
  const { name, namespace, uid } = metadata;
  const present = await client.get(OpenBaoClusters, { name, namespace }, signal);
  if (present?.metadata.uid !== uid) {
    throw new Failure('config', `the cluster ${name} was deleted or replaced in the meantime`, {
      hint: 'Look at it again before you restore.',
    });
  }
  const { apiVersion, kind } = OpenBaoRestores;
  const restore = {
    apiVersion: apiVersion as OpenBaoRestore['apiVersion'],
    kind: kind as OpenBaoRestore['kind'],
    metadata: {
      name: `${name.slice(0, 40)}-${stampOf(new Date())}`,
      namespace,
    } as Stored<OpenBaoRestore>['metadata'],
    spec: { cluster: name, source, ...(tokenSecret && { tokenSecretRef: { name: tokenSecret } }) },
  };
  return client.create(OpenBaoRestores, restore, signal);
}

/** What has to be another for users to be told: within a phase that is only what they are asked to do, which has a command. */
function newsIn({ status }: Stored<OpenBaoRestore>): string | undefined {
  const { phase, message = '' } = status ?? {};
  return /bao operator unseal|kubectl delete pod/.test(message) ? message : phase;
}

/**
 * Waits until a restore has ended.
 * @throws {Failure} `restore-refused` or `restore-unsettled` when it did not end well
 */
export async function untilRestored(
  { client }: Pick<Access, 'client'>,
  { metadata }: Stored<OpenBaoRestore>,
  { tell, signal }: { readonly tell: (line: string) => void; readonly signal: AbortSignal },
): Promise<Stored<OpenBaoRestore>> {
  let told: string | undefined;
  for (;;) {
    const restore = await client.get(OpenBaoRestores, metadata, signal);
    if (restore === undefined)
      throw new Failure('interrupted', `the OpenBaoRestore ${metadata.name} was deleted`);
    const { phase, message } = restore.status ?? {};
    const news = newsIn(restore);
    if (news !== told) tell([phase, message].filter(Boolean).join(': '));
    told = news;
    if (phase === 'Completed') return restore;
    if (hasEnded(restore)) {
      const code = phase === 'Failed' ? 'restore-refused' : 'restore-unsettled';
      throw new Failure(code, `the restore ${metadata.name} did not succeed: ${message ?? ''}`);
    }
    await sleep(1_000, signal);
  }
}
