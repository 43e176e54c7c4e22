import { action, commandOf } from '../../../advice/actions.ts';
import type { ClusterStatus } from '../../../api/cluster/status.ts';
import type { Finding } from '../../../api/condition.ts';
import { cliOf } from '../../../api/product.ts';
import type { Reason } from '../../../api/reasons.ts';
import { knownSealType } from '../../../archive/fit.ts';
import { type Failure, withoutStop } from '../../../base/failure.ts';
import { isAboutCertificate } from '../../../base/network.ts';
import { readStates, withNodes } from '../../../openbao/leader.ts';
import { hasLostQuorum, LOST_QUORUM } from '../../../openbao/no-leader.ts';
import type { ClusterAccess } from '../../../openbao/node.ts';
import { HOW_TO_MOVE_TO_RAFT, NOT_RAFT, oncePerLeader, type ServerState } from '../../../openbao/state.ts';
import { tlsProblemOf } from '../../../openbao/tls.ts';
import { BAO } from '../../../printed/bao.ts';
import type { ReadContext } from '../../model/context.ts';
import { podAt } from './pods.ts';

/** Timeout of each request in milliseconds. Other clusters wait meanwhile. */
const TIMEOUT_MS = 5_000;
/** Attempts to reach the leader: behind a load balancer each request may go to another server. */
const ROUNDS = 10;
/** Milliseconds after which no further round starts. A slow standby would otherwise block a worker for minutes. */
const ROUNDS_DEADLINE_MS = 2_000;

/** The state of an external server. */
interface ExternalState extends ServerState {
  /** Set for the one server that a restore would begin with. */
  readonly forRestore?: ClusterStatus['external'];
  /** Set for a sealed server whose pod is known. */
  readonly sealedPod?: string | undefined;
}

/** Reads the state of external servers, which needs no login. */
export async function readServerStates(ctx: ReadContext): Promise<readonly ExternalState[]> {
  const { openbao, signal } = ctx;
  const access = { ...(await openbao.access()), timeout: TIMEOUT_MS };
  let states: readonly ServerState[] = [];
  const deadline = performance.now() + ROUNDS_DEADLINE_MS;
  for (let round = 0; round < ROUNDS && performance.now() < deadline; round += 1) {
    states = oncePerLeader(await readStates(access, signal));
    signal.throwIfAborted();
    if (states.some(({ role }) => role === 'active') || states.every(({ role }) => role !== 'standby')) break;
  }
  const first = firstForRestore(ctx, states);
  if (first === undefined)
    return states.map((state) =>
      state.role === 'sealed' ? { ...state, sealedPod: podAt(ctx, state.address)?.metadata.name } : state,
    );
  const forRestore = {
    sealType: await readSealType(access, first.address, signal),
    isEmpty: first.role === 'uninitialized' || undefined,
    pod: podAt(ctx, first.address)?.metadata.name,
  };
  return states.map((state) => (state === first ? { ...state, forRestore } : state));
}

/** The leader, or the first of servers that are all empty. Any server that does not respond may still have the data. */
function firstForRestore(ctx: ReadContext, states: readonly ServerState[]): ServerState | undefined {
  if (states.some(({ role }) => role !== 'uninitialized')) return states.find(({ role }) => role === 'active');
  const nameOf = ({ address }: ServerState): string => podAt(ctx, address)?.metadata.name ?? address;
  return states.toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)))[0];
}

async function readSealType(access: ClusterAccess, address: string, signal: AbortSignal): Promise<string | undefined> {
  const seal = await withNodes(access, async (nodes) =>
    nodes.find((node) => node.address === address)?.sealStatus(signal),
  ).catch(() => undefined);
  signal.throwIfAborted();
  return seal && knownSealType(seal.type, seal.hasRecoveryKeys);
}

/** The fields of the status that describe external servers. */
export type ServerFacts = Pick<
  ClusterStatus,
  'product' | 'version' | 'members' | 'leader' | 'sealed' | 'initialized' | 'clusterId' | 'external'
>;

/** Summarizes the states of servers. Product, version, seal and cluster ID come from `before` if unknown now. */
export function factsIn(states: readonly ExternalState[], before: ClusterStatus = {}): ServerFacts {
  const known = states.filter(({ role }) => role !== 'unknown');
  const open = known.filter(isOpen);
  const leader = states.find(({ role }) => role === 'active');
  const { product, version, clusterId } = leader ?? open[0] ?? before;
  const external = restoreFactsIn(states, before);
  const now = {
    leader: leader?.address,
    product,
    version,
    clusterId: external.isEmpty ? undefined : clusterId,
    external,
  };
  const initialized = isInitialized(states, before);
  if (known.length === 0) return { ...now, initialized, members: undefined, sealed: undefined };
  const members = `${open.length}/${states.length}`;
  return { ...now, initialized, members, sealed: open.length < known.length };
}

function restoreFactsIn(
  states: readonly ExternalState[],
  before: ClusterStatus,
): NonNullable<ClusterStatus['external']> {
  const { sealType = before.external?.sealType, ...place } = states.find((each) => each.forRestore)?.forRestore ?? {};
  const sealedPods = states.flatMap(({ sealedPod }) => sealedPod ?? []).toSorted();
  return { sealType, ...place, ...(sealedPods.length > 0 && { sealedPods }) };
}

function isInitialized(states: readonly ExternalState[], before: ClusterStatus): boolean {
  return states.some(isOpen) || (before.initialized === true && !states.some(({ forRestore }) => forRestore?.isEmpty));
}

function isOpen({ role }: ServerState): boolean {
  return role === 'active' || role === 'standby';
}

/**
 * The condition `Ready` for external servers, with the fix if they cannot be backed up.
 * @param reachedByBackups whether backup pods have reached them, even if the operator has not
 */
export function serversFinding(
  states: readonly ServerState[],
  { reachedByBackups }: { readonly reachedByBackups: boolean },
): Finding {
  const type = 'Ready';
  const leader = states.find(({ role }) => role === 'active');
  if (leader !== undefined) {
    const others = states.filter((state) => !isOpen(state)).map(describe);
    const message = [`${leader.address} is the leader`, ...others].join('; ');
    return { type, status: 'True', reason: 'Serving', message };
  }
  const { reason, fix } = diagnose(states);
  const message = `${states.map(describe).join('; ')}. ${fix}`;
  if (reason !== 'Unreachable' || !reachedByBackups) return { type, status: 'False', reason, message };
  return {
    type,
    status: 'Unknown',
    reason,
    message:
      `backups reach OpenBao, but the operator does not: ${states.map(describe).join('; ')}. ` +
      'To see its state here, allow the ' +
      'pods of the operator in its network policies',
  };
}

/** Whether no login can succeed now. Backup pods may reach servers that the operator cannot. */
export function isClosed(states: readonly ServerState[]): boolean {
  const { status, reason } = serversFinding(states, { reachedByBackups: false });
  return status === 'False' && reason !== 'Unreachable';
}

function describe({ address, description }: ServerState): string {
  return `${address}: ${description}`;
}

interface Diagnosis {
  readonly reason: Reason<'Ready'>;
  readonly fix: string;
}

const ADDRESSES = 'spec.external.addresses';

/** Why no server is the leader. Of several causes it names the one to fix first. */
function diagnose(states: readonly ServerState[]): Diagnosis {
  const roles = new Set(states.map(({ role }) => role));
  if (hasLostQuorum(states)) return { reason: 'QuorumLost', fix: withoutStop(LOST_QUORUM) };
  if (roles.has('standby')) return { reason: 'NoLeader', fix: whereTheLeaderIs(states) };
  if (roles.has('sealed')) {
    const program = cliOf(states.find(({ product }) => product !== undefined)?.product);
    return {
      reason: 'Sealed',
      fix: `Unseal it (${BAO.unseal({ program })}), or check its log if it should unseal itself`,
    };
  }
  if (roles.has('uninitialized')) {
    const fix =
      `If it is new, initialize it (${BAO.initialize({})}). ` +
      `If it had data, its volume was lost: ${commandOf(action('status', {}), [])} shows the way back`;
    return { reason: 'NotInitialized', fix };
  }
  return diagnoseFailure(states.map(({ failure }) => failure).find((failure) => failure !== undefined));
}

function whereTheLeaderIs(states: readonly ServerState[]): string {
  const leader = states.map(({ leaderAddress }) => leaderAddress).find(Boolean);
  return leader === undefined
    ? 'An election is in progress, or the cluster has lost quorum: check its servers'
    : `Add the leader to ${ADDRESSES}, which the standbys know as ${leader}, ` +
        'or name the headless Service of all servers there';
}

const TLS_DIAGNOSES = {
  name: {
    reason: 'WrongServerName',
    fix: 'Set spec.external.tlsServerName to a name that the certificate has',
  },
  client: {
    reason: 'ClientCertificateRefused',
    fix:
      'Put a certificate that the listener accepts into the Secret of spec.external.clientCertSecretRef, ' +
      'as tls.crt and tls.key',
  },
} as const satisfies Record<string, Diagnosis>;

function diagnoseFailure(failure: Failure | undefined): Diagnosis {
  const { code, reason, hint = '' } = failure ?? {};
  if (reason === NOT_RAFT) return { reason: 'NoSnapshots', fix: `Move its data to Raft. ${HOW_TO_MOVE_TO_RAFT}` };
  if (code === 'server-failed') return { reason: 'NotOpenBao', fix: `Correct ${ADDRESSES}` };
  const problem = tlsProblemOf(failure);
  if (problem !== undefined) return TLS_DIAGNOSES[problem.about];
  if (isAboutCertificate(failure)) {
    const fix = 'Put the CA of its certificate into the Secret of spec.external.caSecretRef, under the key ca.crt';
    return { reason: 'CertificateNotTrusted', fix };
  }
  return { reason: 'Unreachable', fix: hint || `Check ${ADDRESSES} and network policies` };
}
