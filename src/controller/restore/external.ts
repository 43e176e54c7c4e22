import { command } from '../../advice/actions.ts';
import { cliOf } from '../../api/product.ts';
import { describeSteps, serverCommandFor } from '../../archive/describe-fit.ts';
import { serverSideOf } from '../../archive/fit.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { isTrue } from '../../kube/conditions.ts';
import { type Pod, Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { textIn } from '../../kube/secret-value.ts';
import { hasCapability } from '../../openbao/capabilities.ts';
import { withLeader } from '../../openbao/leader.ts';
import { findAbsentees, membersAmong, readAutopilotMembers } from '../../openbao/membership.ts';
import type { OpenBaoNode } from '../../openbao/node.ts';
import { eraseMarker, leaveMarker } from '../../openbao/restore-marker.ts';
import { SNAPSHOT_PATH } from '../../openbao/snapshot.ts';
import type { ServerState } from '../../openbao/state.ts';
import { BAO } from '../../printed/bao.ts';
import { podAt } from '../cluster/external/pods.ts';
import { BACKUP_LOGIN } from '../openbao/backup-role.ts';
import { phaseStart, type RestoreContext, type RestoreReadContext } from './context.ts';
import { isReplaced, type RestoredServers } from './members.ts';
import { needsRestart } from './restarts.ts';

/**
 * External servers: the operator only replaces their data, and the user does the rest. Observed with the official
 * chart, three members and a Shamir seal (OpenBao 2.4.0 and 2.6.2):
 * - After a backup of the cluster itself all servers stay unsealed. From 2.5 on, standbys keep the old policies and
 *   mounts until they restart, and then have to be unsealed.
 * - After one of another cluster all are sealed, and take only the unseal keys of that one.
 */
export const EXTERNAL: RestoredServers = {
  givesLogin: false,
  // End the Job early, so that the status shows what the servers wait for.
  restoreOptions: () => ['--wait=20s'],

  requireLogin: ({ wanted, names }) => {
    if (wanted.tokenSecretRef !== undefined) return;
    throw new Failure(
      'config',
      'spec.tokenSecretRef is missing: ' +
        `the operator has no login to the external servers of OpenBaoCluster ${names.cluster}`,
      {
        hint:
          'Store a token that has the capability update on sys/storage/raft/snapshot under the key ' +
          'token of a Secret, and name ' +
          'that Secret there.',
      },
    );
  },

  // Servers that have come back empty lack the login of backups.
  tokenForBackup: async (ctx) => {
    const mayRead = await mayToken(ctx, 'read', SNAPSHOT_PATH);
    return (mayRead ?? !isTrue(ctx.cluster.status?.conditions, BACKUP_LOGIN)) ? ctx.wanted.tokenSecretRef : undefined;
  },

  requireRight: async (ctx) => {
    const { force, tokenSecretRef } = ctx.wanted;
    const path = force ? `${SNAPSHOT_PATH}-force` : SNAPSHOT_PATH;
    if ((await mayToken(ctx, 'update', path)) !== false) return;
    throw new Failure(
      'server-forbidden',
      `the token in the Secret ${tokenSecretRef?.name ?? ''} lacks the capability update on ${path}`,
      { hint: 'Add that to its policy, or store a root token.' },
    );
  },

  mark: async (ctx) => {
    const token = await readLogin(ctx);
    return atLeader(ctx, async (leader) => {
      const notMembers = await findNotMembers(ctx, leader, token);
      const marker = await leaveMarker(leader, token, ctx.signal);
      return marker && { ...marker, notMembers };
    });
  },
  // The token belongs to the user, so delete only the marker.
  unmark: (ctx, marker) => atLeader(ctx, (leader) => eraseMarker(marker, leader, ctx.signal)),
  // The Job may reach servers that the operator does not, and asks again.
  describe: (ctx) =>
    atLeader(ctx, async (leader) =>
      serverSideOf(await leader.health(ctx.signal), await leader.sealStatus(ctx.signal)),
    ).catch(() => ({})),
  markSealKeys: () => Promise.resolve(),
  observeWhileRestoring: () => ({}),

  observe: async (ctx, marker) => {
    const isVerified = await isReplaced(ctx, marker);
    return {
      isVerified,
      hasAccess: true,
      external: { product: ctx.cluster.status?.product },
      userTask: restartTask(ctx, membersAmong(await ctx.openbao.readStates(), marker?.notMembers)),
    };
  },

  observeFailure: async (ctx, error, marker) => {
    const failure = asFailure(error);
    if (failure.code === 'restore-dropped') return { failure };
    const states = membersAmong(await ctx.openbao.readStates().catch(() => []), marker?.notMembers);
    const task = stepsTask(ctx, states) ?? unsealTask(ctx, states);
    return { failure, userTask: task ?? failure.message, isTaskUnknown: task === undefined };
  },
};

/** Finds the servers that the restore does not wait for, and names them in an event. */
async function findNotMembers(
  { operator, openbao, restore, signal }: RestoreContext,
  leader: OpenBaoNode,
  token: string,
): Promise<readonly string[]> {
  const members = () => readAutopilotMembers(leader, token, signal);
  const { notMembers } = await findAbsentees(await openbao.access(), leader.address, members, signal);
  if (notMembers.length > 0) {
    const note =
      `not members of the cluster, and not waited for: ${notMembers.join(', ')}. ` +
      'Remove them from spec.external.addresses';
    operator.events.record(restore, { type: 'Warning', reason: 'ServersLeftOut', action: 'Restore', note });
  }
  return notMembers;
}

/** The token that the user has given to the restore. */
async function readLogin({ operator, names, wanted, signal }: RestoreReadContext): Promise<string> {
  const name = wanted.tokenSecretRef?.name ?? '';
  const secret = await operator.client.get(Secret, { namespace: names.namespace, name }, signal);
  const token = secret && textIn(secret, 'token')?.trim();
  if (token !== undefined) return token;
  const cause = secret === undefined ? 'does not exist' : 'has no value under the key token';
  throw new Failure('config', `spec.tokenSecretRef: Secret ${name} ${cause}`);
}

/** Whether the user's token has a capability; undefined if the servers do not say. */
async function mayToken(
  ctx: RestoreReadContext,
  capability: 'read' | 'update',
  path: string,
): Promise<boolean | undefined> {
  const token = await readLogin(ctx);
  return atLeader(ctx, (leader) => hasCapability(leader, token, { path, capability }, ctx.signal));
}

async function atLeader<T>(
  { openbao, signal }: RestoreReadContext,
  work: (leader: OpenBaoNode) => Promise<T>,
): Promise<T> {
  return withLeader(await openbao.access(), { timeout: 0, signal }, work);
}

/** Asks for the steps of a forced restore. Before its restart, a server may not even report being sealed. */
function stepsTask(ctx: RestoreReadContext, states: readonly ServerState[]): string | undefined {
  const { steps = [], sealType, startTime } = ctx.restore.status ?? {};
  const waiting = states.filter(({ role }) => role === 'sealed' || role === 'unknown');
  if (!steps.includes('Restart') || waiting.length === 0) return undefined;
  const { product } = ctx.cluster.status ?? {};
  const lines = describeSteps(steps, { backup: { sealType }, servers: { product } });
  const restarts = waiting
    .flatMap(({ address }) => podAt(ctx, address) ?? [])
    .filter((pod) => startTime === undefined || !hasStartedSince(pod, new Date(startTime), { wasForced: false }))
    .map(({ metadata }) => command('deletePods', { pods: [metadata.name] }, ctx.names.namespace));
  const commands = [
    ...restarts,
    ...steps
      .flatMap((step) => serverCommandFor(step, product) ?? [])
      .flatMap((bao) => waiting.map(({ address }) => commandAt(ctx, address, bao))),
  ];
  const list = lines.map((line, index) => `(${index + 1}) ${line}`).join(' ');
  return (
    `the data is restored, and ${waiting.length} of ${states.length} servers need these steps. ` +
    `${list}${commands.length > 0 ? `. That is: ${commands.join('; ')}` : ''}`
  );
}

/** Asks for the unseal keys, with a command for each server. */
function unsealTask(ctx: RestoreReadContext, states: readonly ServerState[]): string | undefined {
  const sealed = states.filter(({ role }) => role === 'sealed');
  if (sealed.length === 0) return undefined;
  const commands = sealed.map(({ address, product }) =>
    commandAt(ctx, address, BAO.unseal({ program: cliOf(product) })),
  );
  return (
    `${sealed.length} of ${states.length} servers are sealed. ` +
    'Unseal each of them with the unseal keys of the cluster that was backed ' +
    `up: ${commands.join('; ')}`
  );
}

/** Asks to restart one standby after the other: two at once could cost the quorum. */
function restartTask(ctx: RestoreReadContext, states: readonly ServerState[]): string | undefined {
  const standbys = states.filter(({ role, version }) => needsRestart({ active: role === 'active', version }));
  const pods = standbys.map(({ address }) => podAt(ctx, address)).filter((pod) => pod !== undefined);
  const [next] = pods.filter((pod) => !hasStartedSince(pod, phaseStart(ctx.restore), { wasForced: ctx.wanted.force }));
  if (next === undefined) return undefined;
  const { name, namespace = ctx.names.namespace } = next.metadata;
  return (
    `the data is restored, but ${name} still applies policies and mounts from before. ` +
    'Restart it, and unseal it if it does not unseal ' +
    `itself: ${command('deletePods', { pods: [name] }, namespace)}`
  );
}

/**
 * Whether a server has reloaded its data since `time`. A forced restore may seal it, and then unsealing is enough: it
 * becomes ready again.
 */
function hasStartedSince({ status }: Stored<Pod>, time: Date, { wasForced }: { readonly wasForced: boolean }): boolean {
  const starts = (status?.containerStatuses ?? []).map(({ state }) => state?.running?.startedAt);
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime;
  return [...starts, wasForced ? ready : undefined].some((since) => since && new Date(since) > time);
}

/** A command for a server: as one line where its pod is known. */
function commandAt(ctx: RestoreReadContext, address: string, bao: string): string {
  const pod = podAt(ctx, address);
  if (pod === undefined) return `on ${address}, ${bao}`;
  return command('runInPod', { pod: pod.metadata.name, command: bao }, ctx.names.namespace);
}
