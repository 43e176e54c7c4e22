import { usualDataMs } from '../api/data-time.ts';
import { cliOf } from '../api/product.ts';
import { Failure } from '../base/failure.ts';
import { withWaitLogged } from '../base/long-step.ts';
import { sleep } from '../base/time.ts';
import { formatDuration } from '../base/units.ts';
import type { Words } from '../base/words.ts';
import { BAO, type ServerUrl } from '../printed/bao.ts';
import { withNodes } from './leader.ts';
import { membersAmong } from './membership.ts';
import type { ClusterAccess } from './node.ts';
import { readLagging } from './replication.ts';
import type { PostedSnapshot } from './restore.ts';
import { type MarkerState, readMarker, type RestoreMarker } from './restore-marker.ts';
import { hasStandbyReads, oncePerLeader, readState, type ServerState } from './state.ts';

/** How {@link waitUntilRestored} waits. */
export interface RestoreWait {
  /** Milliseconds to wait in all; 2 minutes when left out. */
  readonly timeout?: number;
  /** Milliseconds since the snapshot was sent, if the caller has waited already; they do not count for `timeout`. */
  readonly waited?: number;
  /** Gets a log line whenever the state of a server changes. */
  readonly progress?: (line: string) => void;
  /** The size of the snapshot, for an estimate of the time that is left. */
  readonly bytes?: number;
  /** What a person has to do before the servers can come back, if that is known. It has a restart. */
  readonly steps?: Words | undefined;
  /** Addresses of servers that are known to be no members. One that reports that itself is left out too. */
  readonly notMembers?: readonly string[] | undefined;
  /** Whether the snapshot has the servers' current unseal keys, as that of a partial restore has. */
  readonly keepsKeys?: boolean;
  readonly signal: AbortSignal;
}

/** A cluster that came back. */
export interface RestoredCluster {
  readonly clusterId: string;
  readonly servers: number;
  /** Whether it is verified that the old data is gone. */
  readonly verified: boolean;
  /** Whether its standbys serve reads, and so need a restart after a restore. */
  readonly hasStandbyReads: boolean;
  /** Addresses of the standbys that apply the old policies and mounts until they are restarted. */
  readonly standbysToRestart: readonly string[];
}

/** The `reason` of a failure of {@link waitUntilRestored} if a server is sealed. */
export const STILL_SEALED = 'still-sealed';

const DEFAULT_TIMEOUT_MS = 120_000;
const POLL_INTERVAL_MS = 500;
/**
 * Milliseconds after which a server has surely begun to apply the snapshot that it took, which makes it silent for 6 s.
 * Spent only where no marker distinguishes old data from new.
 */
const APPLY_STARTED_MS = 10_000;

/**
 * Waits until the snapshot is applied and every given member is back: all unsealed, one active, the others its
 * standbys, with the same cluster id and caught up.
 * @throws {Failure} `restore-dropped` when all are well and have the data of before; else `restore-unsettled`, with
 * what each server last reported
 */
export function waitUntilRestored(
  cluster: ClusterAccess,
  posted: PostedSnapshot,
  options: RestoreWait,
): Promise<RestoredCluster> {
  const { bytes, steps, progress: log } = options;
  const restored = pollUntilRestored(cluster, posted, options);
  // Further lines would push the steps for a person off the screen.
  if (bytes === undefined || steps !== undefined) return restored;
  // The standbys get the data only once the leader has stored it.
  const usualMs = Math.min(2, cluster.addresses.length) * usualDataMs(bytes);
  return withWaitLogged(restored, { step: 'the servers load the snapshot', usualMs, log });
}

async function pollUntilRestored(
  cluster: ClusterAccess,
  posted: PostedSnapshot,
  options: RestoreWait,
): Promise<RestoredCluster> {
  const { timeout = DEFAULT_TIMEOUT_MS, waited = 0, steps, signal } = options;
  const log = onChange(options.progress);
  const start = performance.now();
  const wereSealed = new Set<string>();
  for (;;) {
    const elapsed = performance.now() - start;
    const hasBegun = waited + elapsed > APPLY_STARTED_MS;
    const { states, markerState } = await observe(cluster, posted.marker, options);
    log(states);
    states.filter(({ role }) => role === 'sealed').forEach(({ address }) => wereSealed.add(address));
    const missing =
      whatIsMissing(states) ?? dataProblem(markerState, hasBegun) ?? (await findLagging(cluster, options));
    if (missing === undefined) return settled(states, markerState === 'gone', wereSealed);
    // Once `hasBegun`, a server that took the snapshot is silent or has other data, unless it crashed.
    if ((missing === OLD_DATA && hasBegun) || elapsed > timeout) {
      throw unsettled(states, missing, waited + elapsed, steps);
    }
    await sleep(POLL_INTERVAL_MS, signal);
  }
}

/** @param wereSealed addresses of servers that were unsealed since the restore, which reloads everything */
function settled(states: readonly ServerState[], verified: boolean, wereSealed: ReadonlySet<string>): RestoredCluster {
  const [{ clusterId = '' } = {}] = states;
  const reading = states.filter(hasStandbyReads);
  const stale = reading.filter(({ role, address }) => role === 'standby' && !wereSealed.has(address));
  const standbysToRestart = stale.map(({ address }) => address);
  return {
    clusterId,
    servers: states.length,
    verified,
    hasStandbyReads: reading.length > 0,
    standbysToRestart,
  };
}

/** Logs the state of each server when it changes. */
function onChange(log: (line: string) => void = () => undefined): (states: readonly ServerState[]) => void {
  const last = new Map<string, string>();
  return (states) => {
    for (const { address, description } of states) {
      if (description !== last.get(address)) log(`${address}: ${description}`);
      last.set(address, description);
    }
  };
}

const OLD_DATA = 'the cluster still has the data from before the restore';

/** Why a healthy cluster may not have the data of the snapshot. */
function dataProblem(markerState: MarkerState | undefined, hasBegun: boolean): string | undefined {
  if (markerState === 'there') return OLD_DATA;
  if (markerState === 'silent') return 'the leader does not report which data it has';
  return markerState === 'gone' || hasBegun ? undefined : 'the servers may not have applied the snapshot yet';
}

/** The states of all servers, and of the marker if there is one. */
function observe(
  cluster: ClusterAccess,
  marker: RestoreMarker | undefined,
  { steps, notMembers, keepsKeys, signal }: RestoreWait,
): Promise<{ states: ServerState[]; markerState: MarkerState | undefined }> {
  return withNodes(cluster, async (nodes) => {
    const readStates = (): Promise<ServerState[]> => Promise.all(nodes.map((node) => readState(node, signal)));
    const first = await readStates();
    const leader = nodes[first.findIndex(({ role }) => role === 'active')];
    const markerState = marker && (leader ? await readMarker(marker, leader, signal) : 'silent');
    // The request for the marker can wait out the whole restore, so the first states may be those of the old data.
    const all = markerState === 'gone' ? await readStates() : first;
    const keys = keepsKeys === true ? 'its current keys' : 'the keys of the backup';
    const states = oncePerLeader(membersAmong(all, notMembers)).map((state) =>
      withCommand(state, nodes[all.indexOf(state)]?.forCommands, steps !== undefined, keys),
    );
    return { states, markerState };
  });
}

/** The state of a server; with the command for one that must be unsealed manually. */
function withCommand(
  state: ServerState,
  server: ServerUrl | undefined,
  needsRestart: boolean,
  keys: string,
): ServerState {
  if (!needsUnsealKeys(state)) return state;
  const migration = state.seal?.migration;
  const action = needsRestart && migration !== true ? 'Once it has restarted, unseal' : 'Unseal';
  const command = BAO.unseal({ program: cliOf(state.product), migrate: migration, server });
  return { ...state, description: `is sealed. ${action} it with ${keys}: ${command}` };
}

function needsUnsealKeys({ seal }: ServerState): boolean {
  return seal?.type === 'shamir' || seal?.migration === true;
}

/** What these servers lack to be one healthy cluster; undefined when it is nothing. */
export function whatIsMissing(states: readonly ServerState[]): string | undefined {
  const back = states.filter(({ role }) => role === 'active' || role === 'standby');
  if (back.length < states.length) return `${states.length - back.length} of ${states.length} servers are not back`;
  const active = states.filter(({ role }) => role === 'active').length;
  if (active !== 1) return active === 0 ? 'there is no leader' : 'there is more than one leader';
  if (new Set(states.map(({ clusterId }) => clusterId)).size > 1) return 'the servers belong to different clusters';
  return undefined;
}

/**
 * Names a member that lags behind; undefined if none does. A standby that has not got the snapshot yet is well, and few
 * entries behind: it lacks all of the new data.
 */
async function findLagging(cluster: ClusterAccess, { notMembers, signal }: RestoreWait): Promise<string | undefined> {
  const [behind] = membersAmong(await readLagging(cluster, signal), notMembers);
  return behind && `${behind.address} is not up to date`;
}

/** @param elapsed milliseconds since the snapshot was sent */
function unsettled(
  states: readonly ServerState[],
  missing: string,
  elapsed: number,
  steps: RestoreWait['steps'],
): Failure {
  const lines = states.map(({ address, description }) => `  ${address}: ${description}`);
  const message = [`${missing} after ${formatDuration(elapsed)}`, ...lines].join('\n');
  const code = missing === OLD_DATA ? 'restore-dropped' : 'restore-unsettled';
  const isSealed = states.some(({ role, failure }) => role === 'sealed' || failure?.code === 'server-sealed');
  return new Failure(code, message, {
    reason: isSealed ? STILL_SEALED : undefined,
    hint: (missing === OLD_DATA ? undefined : steps) ?? nextStep(states, missing),
  });
}

/** What to do about a cluster that did not come back. */
function nextStep(states: readonly ServerState[], missing: string): string {
  if (missing === OLD_DATA) return 'The server may have crashed before it applied the snapshot: restore again.';
  if (states.some(needsUnsealKeys)) {
    return (
      'Run the commands above, each as often as there are keys needed. ' +
      'The data is restored once every server is unsealed.'
    );
  }
  if (states.some(({ role }) => role === 'sealed')) {
    return (
      'Restart each sealed server: a leader seals itself if it loses its leadership during a restore. ' +
      'If it stays sealed, check that it has the seal key of the backup.'
    );
  }
  if (states.every(({ role }) => role === 'standby'))
    return "No server has become the leader: check the servers' logs.";
  return (
    'Check the log of each server that is not back, and restart it if it is stuck. ' +
    `One that ${BAO.listPeers()} does not show is no member, and never gets the data: remove its address. ` +
    'If the leader has crashed, the cluster may have kept its old data: check that, and restore again if it has.'
  );
}
