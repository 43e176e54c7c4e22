import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { PinnedImage } from '../../../api/cluster/pinned-images.ts';
import type { Job, Pod } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import type { ServerState } from '../../../openbao/state.ts';
import {
  hasOtherSandbox,
  isRunning,
  jobsOf,
  lostRehearsalPods,
  readStuck,
  type Run,
  runsOf,
} from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { pinnedExecutorOf } from '../../model/pinned-images.ts';
import { factsIn } from '../external/servers.ts';
import type { Mode } from '../mode.ts';
import { checkSecrets, type SecretsCheck } from './check-secrets.ts';
import { observeCopies, type ObservedCopies } from './observe-copies.ts';
import { readUnapplied } from './unapplied.ts';

/** The Jobs and Secrets of a cluster's backups. */
export interface ObservedBackups {
  readonly spec: BackupSpec;
  readonly secrets: SecretsCheck;
  /** All backup Jobs, including those of an earlier cluster with this name. */
  readonly jobs: readonly Stored<Job>[];
  readonly backups: readonly Run[];
  /** Runs that list the bucket. */
  readonly inventories: readonly Run[];
  /** Runs that rehearse a restore. Empty without `spec.backup.rehearsal`. */
  readonly rehearsals: readonly Run[];
  readonly copies: ObservedCopies;
  /** Runs of OpenBaoRestores that read the bucket. */
  readonly restores: readonly Run[];
  /** Rehearsal pods on lost nodes whose Job is gone. */
  readonly lostPods: readonly Stored<Pod>[];
  readonly hasOtherSandbox: boolean;
  /**
   * The result of pulling `spec.backup.executorImage`. Undefined without that field, and until a node has tried to pull
   * the image.
   */
  readonly pinnedExecutor: PinnedImage | undefined;
  /** Why a run that should have started has not. */
  readonly stuck: Readonly<Record<'backup' | 'inventory' | 'rehearsal', string | undefined>>;
  /** Why the CronJob does not follow the spec. */
  readonly unapplied: string | undefined;
  /** What decides whether an earlier login was at the same servers. Set only with `spec.external`. */
  readonly servers: { readonly clusterId: string | undefined; readonly areEmpty: boolean } | undefined;
}

/** Reads everything that the backups and rehearsals of a cluster depend on. */
export async function observeBackups(
  ctx: ReadContext,
  spec: BackupSpec,
  mode: Mode,
  externalServers?: readonly ServerState[],
): Promise<ObservedBackups> {
  const secrets = await checkSecrets(ctx, spec);
  const isRehearsed = spec.rehearsal !== undefined;
  const found = {
    jobs: jobsOf(ctx, 'backup'),
    backups: runsOf(ctx, 'backup'),
    inventories: runsOf(ctx, 'inventory'),
    rehearsals: isRehearsed ? runsOf(ctx, 'rehearsal') : [],
    copies: await observeCopies(ctx, spec),
    restores: runsOf(ctx, 'restore'),
    pinnedExecutor: pinnedExecutorOf(ctx),
    lostPods: isRehearsed ? lostRehearsalPods(ctx) : [],
    hasOtherSandbox: isRehearsed && hasOtherSandbox(ctx),
  };
  const stuck = {
    backup: await readStuck(ctx, found.backups, secrets.problem),
    inventory: await readStuck(ctx, found.inventories),
    // Rehearsals run one at a time, so one that waits for another is not stuck.
    rehearsal: found.rehearsals.some(isRunning) ? undefined : await readStuck(ctx, found.rehearsals),
  };
  const servers = externalServers && {
    clusterId: factsIn(externalServers, ctx.cluster.status).clusterId,
    areEmpty: areEmpty(externalServers),
  };
  return { spec, secrets, ...found, stuck, servers, unapplied: await readUnapplied(ctx, spec, mode) };
}

/** Whether all servers that respond are uninitialized. One that joins a cluster is so too, beside others. */
function areEmpty(states: readonly ServerState[]): boolean {
  const known = states.filter(({ role }) => role !== 'unknown');
  return known.length > 0 && known.every(({ role }) => role === 'uninitialized');
}
