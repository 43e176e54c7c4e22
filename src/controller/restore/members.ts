import { command } from '../../advice/actions.ts';
import type { RestoreSpec } from '../../api/restore.ts';
import type { ServerSide } from '../../archive/fit.ts';
import { asFailure } from '../../base/failure.ts';
import { PATHS } from '../../model/server-pod.ts';
import type { RestoreMarker } from '../../openbao/restore-marker.ts';
import type { ServerState } from '../../openbao/state.ts';
import { waitUntilRestored } from '../../openbao/wait-until-restored.ts';
import { BAO } from '../../printed/bao.ts';
import { markBeforeRestore } from '../cluster/seal-key/mark.ts';
import { readSealKeyIds } from '../model/secrets.ts';
import { type RestoreContext, type RestoreReadContext, timeInPhase } from './context.ts';
import type { RestoreObservation } from './observed.ts';
import { mayBeSplit, memberThatCannotLead, nextRestart, outdatedMember, sealedMember } from './restarts.ts';

/**
 * What the operator has noted just before a restore. The user's token may be gone with the old data, so it cannot ask
 * again.
 */
export interface Marked extends RestoreMarker {
  /** Addresses of external servers that are no members of their cluster. */
  readonly notMembers?: readonly string[];
}

/** What differs between a restore into the operator's own members and one into external servers. */
export interface RestoredServers {
  /** Whether the operator creates the restore's login. Otherwise the restore names one. */
  readonly givesLogin: boolean;
  /** The Secret of the restore's spec with which to back up the current data; undefined for the login of backups. */
  readonly tokenForBackup: (ctx: RestoreReadContext) => Promise<RestoreSpec['tokenSecretRef']>;
  /** @throws {Failure} `server-forbidden` if the login of a whole restore is known to lack the right for it */
  readonly requireRight: (ctx: RestoreReadContext) => Promise<void>;
  /** Extra flags for the executor's restore command. */
  readonly restoreOptions: (wanted: RestoreSpec) => readonly string[];
  /** @throws {Failure} `config` if the restore lacks a login that it needs */
  readonly requireLogin: (ctx: RestoreReadContext) => void;
  /** Writes a marker that disappears when the data is replaced; undefined if the login may not. */
  readonly mark: (ctx: RestoreContext) => Promise<Marked | undefined>;
  /** Undoes {@link mark}. */
  readonly unmark: (ctx: RestoreContext, marker: RestoreMarker) => Promise<void>;
  /** What decides whether a backup fits the servers. */
  readonly describe: (ctx: RestoreReadContext) => Promise<ServerSide>;
  /** Records that the data may need other seal keys, before a backup replaces it. */
  readonly markSealKeys: (ctx: RestoreContext) => Promise<void>;
  /** What the running restore Job would wait for in vain. */
  readonly observeWhileRestoring: (ctx: RestoreReadContext) => Partial<RestoreObservation>;
  /** Whether all servers serve the restored data, and what is left to do. */
  readonly observe: (ctx: RestoreReadContext, marker: Marked | undefined) => Promise<Partial<RestoreObservation>>;
  /** The observations after {@link observe} or a later act has failed. */
  readonly observeFailure: (
    ctx: RestoreReadContext,
    error: unknown,
    marker?: Marked,
  ) => Partial<RestoreObservation> | Promise<Partial<RestoreObservation>>;
}

/** The operator's own members, which it restarts after a restore. */
export const MEMBERS: RestoredServers = {
  givesLogin: true,
  tokenForBackup: () => Promise.resolve(undefined),
  requireRight: () => Promise.resolve(),
  // With a backup of another seal, members stay sealed until they restart. The executor must not wait for that.
  restoreOptions: ({ force }) => (force ? ['--wait=20s'] : []),
  requireLogin: () => undefined,
  mark: ({ openbao }) => openbao.createRestoreToken(),
  unmark: ({ openbao }, { token }) => openbao.revokeToken(token),
  describe: async (ctx) => ({
    product: 'openbao',
    version: ctx.cluster.status?.version,
    sealType: ctx.spec.unseal.type,
    sealKeyIds: await readSealKeyIds(ctx),
  }),
  markSealKeys: (ctx) => markBeforeRestore(ctx, ctx.wanted.force),

  // A forced Job ends within seconds, and its sealed members probably lack the key.
  observeWhileRestoring: (ctx) => (ctx.wanted.force ? {} : { restart: sealedMember(ctx) }),

  observe: async (ctx, marker) => ({
    isVerified: await isReplaced(ctx, marker),
    rotatesAgain: ctx.cluster.status?.sealKeyRotation?.phase === 'AwaitingRestore',
    ...(await nextRestart(ctx)),
  }),

  // Members that have sealed themselves need a restart. With the data of a Shamir seal they then need its keys, once.
  observeFailure: async (ctx, error) => {
    const failure = asFailure(error);
    const restart = sealedMember(ctx) ?? outdatedMember(ctx);
    if (restart !== undefined || failure.code === 'restore-dropped') return { failure, restart };
    const states = await ctx.openbao.readStates().catch(() => []);
    if (mayBeSplit(ctx, states)) return { failure, ...(await nextRestart(ctx)) };
    return { failure, restart: memberThatCannotLead(ctx, states), userTask: migrationTask(ctx, states) };
  },
};

/**
 * Whether it is verified that the data was replaced on all servers.
 * @throws {Failure} while a server is not serving, or still has the old data
 */
export async function isReplaced(ctx: RestoreReadContext, marker: Marked | undefined): Promise<boolean> {
  const wait = { timeout: 0, waited: timeInPhase(ctx), notMembers: marker?.notMembers, signal: ctx.signal };
  // The mark outlasts a partial restore, whose Job reads the result back instead.
  const posted = { marker: ctx.wanted.partial ? undefined : marker };
  return (await waitUntilRestored(await ctx.openbao.access(), posted, wait)).verified;
}

/** Asks for the unseal keys that migrate restored data from a Shamir seal to the member's own. */
function migrationTask({ names }: RestoreReadContext, states: readonly ServerState[]): string | undefined {
  const waiting = states.filter(({ seal }) => seal?.migration === true);
  if (waiting.length === 0) return undefined;
  const unseal = BAO.unseal({ migrate: true, caFile: `${PATHS.tls}/ca.crt` });
  const commands = waiting.map(({ address }) => {
    const [pod = ''] = new URL(address).hostname.split('.');
    return command('runInPod', { pod, command: unseal }, names.namespace);
  });
  return (
    `the backup is of a Shamir seal, and ${waiting.length} of ${states.length} members are sealed. ` +
    'Enter the unseal keys of the ' +
    `cluster that was backed up, one for each run: ${commands.join('; ')}`
  );
}
