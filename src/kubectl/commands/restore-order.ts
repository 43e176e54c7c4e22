/** The part of `restore` that leads to a new OpenBaoRestore. */
import { action, commandOf } from '../../advice/actions.ts';
import type { ChoiceView } from '../../api/candidates.ts';
import { type OpenBaoCluster } from '../../api/cluster/resource.ts';
import { blockingStall } from '../../api/condition.ts';
import type { OpenBaoRestore, PartialSpec } from '../../api/restore.ts';
import { OWN_VERSION, PLUGIN_VERSION } from '../../api/same-version.ts';
import { Failure } from '../../base/failure.ts';
import { confirm, type Question } from '../../base/prompt.ts';
import { warning } from '../../base/words.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { AS_LATEST, AS_LATEST_BEFORE, CLUSTER_UID, OpenBaoRestores } from '../../model/restores.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { type Access } from '../connection/access.ts';
import { createStamped, stampOf } from '../jobs/ad-hoc-job.ts';
import type { KeyHandOver } from '../jobs/hand-over-keys.ts';
import { askForLatest, resolveBackupName } from '../jobs/list.ts';
import { type CommandProgress } from '../jobs/wait-for-job.ts';
import { describePreviewCommand, describeRestore } from '../render/restore.ts';
import { chooseBackup, type ChosenBackup, selectedSource, type SelectionFlags } from '../state/choose-backup.ts';
import { readDisks } from '../state/disks.ts';
import { orderedRestores, type RestoreLogin, warningsOnEarlier } from '../state/earlier-restores.ts';
import { listIfAllowed } from '../state/if-allowed.ts';
import { type Context } from './context.ts';
import { executorAsOfFlags, type WaitFlag } from './flags.ts';

/** The flags of `restore`. */
export interface RestoreFlags extends SelectionFlags, RestoreLogin, WaitFlag {
  readonly yes?: boolean;
}

/** What the command has found before it chooses a backup. */
export interface RestoreSite {
  readonly access: Access;
  readonly cluster: Stored<OpenBaoCluster>;
  /** All restores in the namespace. */
  readonly restores: readonly Stored<OpenBaoRestore>[];
  readonly view: ChoiceView;
  /** Set if the user has unseal keys for a partial restore. */
  readonly handOver?: KeyHandOver | undefined;
}

/** Chooses the backup, shows what will happen, asks, and creates the OpenBaoRestore. */
export async function orderRestore(
  context: Context,
  found: RestoreSite,
  options: RestoreFlags,
): Promise<Stored<OpenBaoRestore>> {
  const { log, signal } = context;
  const { access, cluster, restores } = found;
  const selected = { ...(await selectBackupToRestore(found, options, { log, signal })), isForced: options.force };
  const now = new Date();
  const disksFor = await readDisks(access.client, [cluster], now);
  log(describeRestore(cluster, selected, now, disksFor(cluster)));
  const { key } = selected.source;
  for (const text of warningsOnEarlier(orderedRestores(cluster, restores), key, { now, typed: access.typed }))
    log(warning(text));
  if (options.yes !== true) for (const line of describePreviewCommand(cluster, selected, access.typed)) log(line);
  return askAndCreate(context, found, selected, options);
}

/** Asks about what was shown, and creates the OpenBaoRestore. */
export async function askAndCreate(
  { process, log, signal }: Context,
  found: RestoreSite,
  selected: ChosenBackup,
  options: RestoreFlags & { readonly partial?: PartialSpec },
): Promise<Stored<OpenBaoRestore>> {
  const { access, cluster } = found;
  if (options.yes !== true) await confirm(restoreQuestion(cluster), process, signal);
  await requireNoNewRestore(found);
  const created = await createRestore(access, cluster, selected, { ...options, signal });
  log(`\nOpenBaoRestore ${created.metadata.name}: created`);
  return created;
}

/** Finds the backup that the flags mean. */
export async function selectBackupToRestore(
  found: RestoreSite,
  options: RestoreFlags,
  progress: CommandProgress,
): Promise<ChosenBackup> {
  const { access, cluster } = found;
  requireServer(access, cluster);
  const source = selectedSource(cluster, options);
  if (source.key === undefined)
    return chooseBackup(found, source, await askForLatest(access, cluster, source, progress));
  // The question and the OpenBaoRestore have the full name.
  const named = { keyOrId: source.key, flags: executorAsOfFlags(source) };
  const key = await resolveBackupName(access, cluster, named, { ...progress, copy: source.copy });
  return chooseBackup(found, { ...source, key }, {});
}

/** @throws {Failure} `config` if a restore was ordered that the question has not named */
async function requireNoNewRestore({ access, cluster, restores }: RestoreSite): Promise<void> {
  const known = new Set(restores.map(({ metadata }) => metadata.uid));
  const present = orderedRestores(cluster, await listIfAllowed(access, OpenBaoRestores, []));
  const other = present.find(({ metadata }) => !known.has(metadata.uid));
  if (other === undefined) return;
  throw new Failure('config', `the restore ${other.metadata.name} was ordered in the meantime`, {
    hint: 'This command has ordered none. Run it again to see what that restore does.',
  });
}

/** @throws {Failure} `config` if no member has data: the restore would wait for a leader that never comes */
function requireServer(access: Access, { metadata: { name }, status }: Stored<OpenBaoCluster>): void {
  if (blockingStall(status?.conditions)?.reason !== 'DataMissing') return;
  throw new Failure('config', `the volumes of ${name} are lost, and a restore needs a running OpenBao`, {
    hint:
      'Create the cluster again with spec.initFrom, whose source takes key, before, asOf and copy. ' +
      `${commandOf(action('status', { cluster: name }), access.typed)} prints the command.`,
  });
}

/** Asks for the name of the cluster, so that a habitual yes replaces nothing. */
function restoreQuestion({ metadata: { name } }: Stored<OpenBaoCluster>): Question {
  return {
    prompt: 'Type the name of the cluster to restore it',
    expected: name,
    otherwise: 'nothing was restored',
  };
}

/**
 * Creates the OpenBaoRestore.
 * @throws {Failure} `config` when it is no longer the cluster that was shown
 */
export async function createRestore(
  { client }: Pick<Access, 'client'>,
  cluster: Stored<OpenBaoCluster>,
  { source, asLatest }: ChosenBackup,
  {
    tokenSecret,
    force,
    partial,
    signal,
  }: RestoreLogin & { readonly partial?: PartialSpec; readonly signal: AbortSignal },
): Promise<Stored<OpenBaoRestore>> {
  const { name, namespace, uid } = cluster.metadata;
  const present = await client.get(OpenBaoClusters, { name, namespace }, signal);
  if (present?.metadata.uid !== uid) {
    throw new Failure('config', `the cluster ${name} was deleted or replaced in the meantime`, {
      hint: 'Check its status before you restore.',
    });
  }
  const { apiVersion, kind } = OpenBaoRestores;
  const restore = {
    apiVersion: apiVersion as OpenBaoRestore['apiVersion'],
    kind: kind as OpenBaoRestore['kind'],
    metadata: {
      name: `${name.slice(0, 40)}-${stampOf(new Date())}`,
      namespace,
      annotations: {
        [CLUSTER_UID]: uid,
        [PLUGIN_VERSION]: OWN_VERSION,
        ...(asLatest && (asLatest.before ? { [AS_LATEST_BEFORE]: asLatest.before } : { [AS_LATEST]: 'true' })),
      },
    } as unknown as Stored<OpenBaoRestore>['metadata'],
    spec: {
      cluster: name,
      ...(partial && { partial }),
      source,
      ...(tokenSecret && { tokenSecretRef: { name: tokenSecret } }),
      ...(force && { force }),
      // The user has agreed to a plan that says that there is no undo.
      ...(shownSpecOf(cluster).backup === undefined && { preRestoreSnapshot: false }),
    },
  };
  // A field that the API server dropped in silence could select another backup, or all data.
  return createStamped(restore, (named) => client.createStrictly(OpenBaoRestores, named, signal));
}
