import type { RestoreSpec } from '../../api/restore.ts';
import { asFailure } from '../../base/failure.ts';
import type { RestoreMarker } from '../../openbao/restore-marker.ts';
import { hasStandbyReads } from '../../openbao/standby-reads.ts';
import type { ServerState } from '../../openbao/state.ts';
import { waitUntilRestored } from '../../openbao/wait-until-restored.ts';
import { markBeforeRestore } from '../cluster/mark-seal-keys.ts';
import { observeMembers, type Member } from '../../model/members.ts';
import { PATHS } from '../../model/server-pod.ts';
import { readSealKeyIds } from '../model/secrets.ts';
import { phaseStart, timeInPhase, type RestoreContext } from './context.ts';
import type { Observed } from './observed.ts';

/** What a restore does in another way for members, which the operator runs, than for servers that others run. */
export interface Servers {
  /** Whether the operator can make a login for the restore. Otherwise the restore names one, and the cluster's backups have theirs. */
  readonly givesLogin: boolean;
  /** Options for the program that replaces the data. */
  readonly restoreOptions: (wanted: RestoreSpec) => readonly string[];
  /** @throws {Failure} `config` if the restore lacks a login that it needs */
  readonly requireLogin: (ctx: RestoreContext) => void;
  /** Leaves a mark that goes when the data is replaced; undefined where that is not allowed. */
  readonly mark: (ctx: RestoreContext) => Promise<RestoreMarker | undefined>;
  /** Ends what {@link mark} has begun. */
  readonly unmark: (ctx: RestoreContext, marker: RestoreMarker) => Promise<void>;
  /** IDs of the seal keys of the cluster; undefined where only OpenBao knows whether it can open a backup. */
  readonly sealKeyIds: (ctx: RestoreContext) => Promise<readonly string[] | undefined>;
  /** Records that the data may need other seal keys, before a backup replaces it. */
  readonly markSealKeys: (ctx: RestoreContext) => Promise<void>;
  /** Whether all servers serve the data of the backup, and what that still takes. */
  readonly observe: (ctx: RestoreContext, marker: RestoreMarker | undefined) => Promise<Partial<Observed>>;
  /** What is known when {@link observe} or an act that followed has failed. */
  readonly observeFailure: (
    ctx: RestoreContext,
    error: unknown,
  ) => Partial<Observed> | Promise<Partial<Observed>>;
}

/** Members: the operator restarts those that do not serve the restored data by themselves. */
export const MEMBERS: Servers = {
  givesLogin: true,
  // After a backup of another seal members stay sealed until they restart, which that program would wait for in vain.
  restoreOptions: ({ force }) => (force ? ['--wait=20s'] : []),
  requireLogin: () => undefined,
  mark: ({ openbao }) => openbao.createRestoreToken(),
  unmark: ({ openbao }, { token }) => openbao.revokeToken(token),
  sealKeyIds: readSealKeyIds,
  markSealKeys: (ctx) => markBeforeRestore(ctx, ctx.wanted.force),

  observe: async (ctx, marker) => {
    return { isVerified: await isReplaced(ctx, marker), restart: memberToRestart(ctx, needsRestart) };
  },

  // Members that have sealed themselves need a restart. With the data of a Shamir seal they then need its keys, once.
  observeFailure: async (ctx, error) => {
    const failure = asFailure(error);
    const restart = memberToRestart(ctx, ({ sealed }) => sealed === true);
    if (restart !== undefined || failure.code === 'restore-dropped') return { failure, restart };
    const states = await ctx.openbao.readStates().catch(() => []);
    return { failure, userTask: migrationTask(ctx, states) };
  },
};

/**
 * Whether it is proven that all servers serve other data than before.
 * @throws {Failure} while one of them does not serve, or has the data of before
 */
export async function isReplaced(ctx: RestoreContext, marker: RestoreMarker | undefined): Promise<boolean> {
  const wait = { timeout: 0, waited: timeInPhase(ctx), signal: ctx.signal };
  return (await waitUntilRestored(await ctx.openbao.access(), { marker }, wait)).verified;
}

/** Asks for the unseal keys with which a member changes restored data from a Shamir seal to its own. */
function migrationTask({ names }: RestoreContext, states: readonly ServerState[]): string | undefined {
  const waiting = states.filter(({ seal }) => seal?.migration === true);
  if (waiting.length === 0) return undefined;
  const unseal = `bao operator unseal -migrate -ca-cert=${PATHS.tls}/ca.crt`;
  const commands = waiting.map(({ address }) => {
    const [pod = ''] = new URL(address).hostname.split('.');
    return execIn({ name: pod, namespace: names.namespace }, unseal);
  });
  return (
    `the backup is of a Shamir seal, and ${waiting.length} of ${states.length} members are sealed. Enter the unseal keys of the ` +
    `cluster that was backed up, one for each run: ${commands.join('; ')}`
  );
}

/** The line that runs a command in the pod of a server. */
export function execIn(
  { name, namespace }: { readonly name: string; readonly namespace: string },
  command: string,
): string {
  return `kubectl exec -it ${name} --namespace=${namespace} -- ${command}`;
}

/** Whether a member that runs since before the restore may answer with the data of before. */
export function needsRestart({ active, version }: Pick<Member, 'active' | 'version'>): boolean {
  return !active && version !== undefined && hasStandbyReads({ version });
}

/** A member that runs since before the restore and of which `has` is true. One that is going already comes first. */
function memberToRestart(
  { operator, names, restore }: RestoreContext,
  has: (member: Member) => boolean,
): Member | undefined {
  const old = operator.pods
    .list(names.namespace)
    .filter(({ metadata }) => new Date(metadata.creationTimestamp) < phaseStart(restore));
  const members = observeMembers(names, old, { updateRevision: undefined, now: operator.now() });
  return members.find(({ leaving }) => leaving) ?? members.find(has);
}
