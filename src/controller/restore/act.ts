import { Failure, messageOf, sentence } from '../../base/failure.ts';
import { finalConditionOf, podOf } from '../../health/job-outcome.ts';
import { isRefusal } from '../../kube/failure.ts';
import { hasFinalizer, removeFinalizer } from '../../kube/finalizers.ts';
import { Job } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { isInitRestore, OpenBaoRestores } from '../../model/restores.ts';
import { readPlaceholderId } from '../cluster/init/placeholder.ts';
import { deleteMember } from '../cluster/replace.ts';
import { endSidecars, permitPod } from '../cluster/write-jobs.ts';
import type { Operator } from '../model/operator.ts';
import { unread } from './audit.ts';
import { requireOwned, type RestoreContext } from './context.ts';
import { auditJob, isolationJob, loginOf, partialJob, restoreBackupJob, restoreJob, verifyBackupJob } from './jobs.ts';
import { repairLogins } from './logins.ts';
import type { RestoreObservation } from './observed.ts';
import type { Act } from './row.ts';
import { lacksSignatureKey } from './seal-key.ts';
import { serversOf } from './servers.ts';
import { ensureToken, tokenRef } from './token.ts';

/**
 * Performs an act. Apart from its status, a restore writes only here. Acts are idempotent, since any of them may be
 * interrupted.
 * @returns new observations, which may change the step
 */
export function perform(
  ctx: RestoreContext,
  act: Act,
  seen: RestoreObservation,
): Promise<Partial<RestoreObservation> | undefined> {
  return ACTS[act](ctx, seen);
}

const NO_BACKUPS = 'spec.backup was removed from the OpenBaoCluster';

const ACTS: Readonly<
  Record<Act, (ctx: RestoreContext, seen: RestoreObservation) => Promise<Partial<RestoreObservation> | undefined>>
> = {
  run: async (ctx, { due }) => {
    if (due === 'audit') {
      const refusal = await tryJob(ctx, auditJob(ctx, ctx.restore.status?.key ?? ''));
      return refusal === undefined ? undefined : { audit: unread(refusal) };
    }
    if (due === 'check') await ensureJob(ctx, verifyBackupJob(ctx));
    else if (due === 'plan') await ensureJob(ctx, await sendingJob(ctx));
    else await ensureJob(ctx, due === 'isolation' ? isolationJob(ctx) : await backupJob(ctx, 'snapshot'));
    return undefined;
  },

  create: async (ctx) => {
    await requirePlaceholder(ctx);
    const { name, uid } = (await ensureJob(ctx, await sendingJob(ctx))).metadata;
    return { created: { name, uid } };
  },

  release: async (ctx, { job }) => {
    const { operator, signal } = ctx;
    if (job?.job === undefined) return undefined;
    await addFinalizer(ctx);
    if (ctx.wanted.partial === undefined) await serversOf(ctx).markSealKeys(ctx);
    await operator.client.patch(Job, job.job.metadata, { spec: { suspend: false } }, signal);
    return undefined;
  },

  permit: async (ctx, { job }) => {
    if (job?.gated !== undefined) await permitPod(ctx, job.gated);
    return undefined;
  },

  cancel: async ({ operator, signal }, { job }) => {
    if (job?.job === undefined) return undefined;
    const { metadata } = job.job;
    await operator.client.delete(Job, metadata, { uid: metadata.uid }, signal);
    return undefined;
  },

  restart: async (ctx, { restart }) => {
    if (restart === undefined || restart.leaving) return undefined;
    try {
      const kept = await deleteMember(ctx, restart);
      if (kept !== undefined) return { kept };
    } catch (error) {
      if (!(error instanceof Failure) || error.code !== 'config') throw error;
      return { kept: `${restart.pod} has to restart, and cannot: ${sentence(error)}`, lacksSealKey: true };
    }
    ctx.operator.log.info({ pod: restart.pod }, 'a member restarts after a restore');
    return undefined;
  },

  'log in': async (ctx) => {
    const hasAccess = await ensureAccess(ctx);
    if (hasAccess && ctx.wanted.partial === undefined) await repairLogins(ctx);
    return { hasAccess };
  },

  'back up': async (ctx) => {
    if (ctx.spec.backup === undefined) return { closingRefusal: NO_BACKUPS };
    const refusal = await tryJob(ctx, await backupJob(ctx, 'closing'));
    return refusal === undefined ? undefined : { closingRefusal: refusal };
  },
};

/** The Job that runs the command `restore`, with a token to log in. */
async function sendingJob(ctx: RestoreContext): Promise<KubeManifest<Job>> {
  const { restore, wanted } = ctx;
  await ensureToken(ctx);
  if (wanted.partial !== undefined) return partialJob(ctx, wanted.partial);
  return restoreJob(ctx, restore.status?.key ?? '', loginOf(ctx), await lacksSignatureKey(ctx));
}

/** Creates a Job that a restore can do without. Returns the message of a quota or a policy that refuses it. */
async function tryJob(ctx: RestoreContext, job: KubeManifest<Job>): Promise<string | undefined> {
  try {
    await ensureJob(ctx, job);
    return undefined;
  } catch (error) {
    if (!isRefusal(error, 'Forbidden', 'Invalid', 'BadRequest')) throw error;
    return messageOf(error);
  }
}

/** @throws {Failure} `restore-refused` if the restore of `spec.initFrom` would replace real data */
async function requirePlaceholder({ restore, openbao }: RestoreContext): Promise<void> {
  if (isInitRestore(restore) && (await readPlaceholderId(openbao)) === undefined)
    throw new Failure('restore-refused', 'the cluster has data, and spec.initFrom never replaces any');
}

/**
 * Deletes the Job of a whole restore that has completed, if that Job has failed. It does when it gives up waiting for
 * servers that a person has to unseal, and alerts on failed Jobs would go on.
 */
export async function deleteFailedJob({ operator, names, restore, wanted, signal }: RestoreContext): Promise<void> {
  const { phase, job: { name, uid } = {} } = restore.status ?? {};
  if (phase !== 'Completed' || wanted.partial !== undefined || name === undefined) return;
  const job = await operator.client.get(Job, { namespace: names.namespace, name }, signal);
  if (job !== undefined && job.metadata.uid === uid && finalConditionOf(job)?.type === 'Failed')
    await operator.client.delete(Job, job.metadata, { uid }, signal);
}

/** Deletes the pod of a Job whose program has ended, where a sidecar would keep it. */
export async function endSidecarsOf(ctx: RestoreContext, { job }: Partial<RestoreObservation>): Promise<void> {
  if (job?.job === undefined) return;
  const pod = podOf(job.job, ctx.operator.pods.list(ctx.names.namespace));
  await endSidecars(ctx, [{ job: job.job, pod }]);
}

async function backupJob(ctx: RestoreContext, purpose: 'snapshot' | 'closing'): Promise<KubeManifest<Job>> {
  const { backup } = ctx.spec;
  if (backup === undefined) throw new Failure('config', NO_BACKUPS);
  const servers = serversOf(ctx);
  const marker = servers.givesLogin ? await ensureToken(ctx) : undefined;
  const given = purpose === 'snapshot' ? await servers.tokenForBackup(ctx) : undefined;
  return restoreBackupJob(ctx, purpose, backup, marker ? tokenRef(ctx) : given);
}

/** Creates a Job of a restore, or returns the existing one. */
async function ensureJob({ operator, restore, signal }: RestoreContext, job: KubeManifest<Job>): Promise<Stored<Job>> {
  const there = await operator.client.get(Job, job.metadata, signal);
  if (there === undefined) return operator.client.create(Job, job, signal);
  requireOwned(restore, 'Job', there);
  return there;
}

/**
 * Logs in and reads, which needs a working OpenBao. Repairs the login if the restored data refuses it.
 * @returns whether the operator can log in
 */
async function ensureAccess({ openbao }: RestoreContext): Promise<boolean> {
  const read = () => openbao.withSession((send) => send('GET', 'sys/storage/raft/configuration'));
  try {
    await read().catch(async (error: unknown) => {
      if (!isRefused(error)) throw error;
      await openbao.regainAccess();
      await read();
    });
    return true;
  } catch (error) {
    // A refused login also shows that OpenBao can read its data.
    if (!isRefused(error)) throw error;
    return false;
  }
}

function isRefused(error: unknown): boolean {
  return error instanceof Failure && error.code === 'login-refused';
}

/**
 * Keeps an OpenBaoRestore in Kubernetes while it replaces data, also when it is deleted: members may have to restart
 * afterwards, and the operator's login to be repaired.
 */
const FINALIZER = 'openbao.org/restore';

/** Whether a restore is kept until its end. */
export function isKept(restore: RestoreContext['restore']): boolean {
  return hasFinalizer(restore, FINALIZER);
}

/** Adds {@link FINALIZER} to a restore. It fails for a restore that is being deleted already. */
async function addFinalizer({ operator, restore, signal }: RestoreContext): Promise<void> {
  await operator.client.applyFinalizers(OpenBaoRestores, restore, [FINALIZER], signal);
}

/** Lets Kubernetes delete a restore that was kept. */
export function letGo(
  { client }: Pick<Operator, 'client'>,
  restore: RestoreContext['restore'],
  signal: AbortSignal,
): Promise<void> {
  return removeFinalizer(client, { kind: OpenBaoRestores, object: restore, name: FINALIZER }, signal);
}
