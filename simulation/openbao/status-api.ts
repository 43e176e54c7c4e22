import { clusterIdIn } from './first-data.ts';
import { type Fields, refusal, type Request, type Response } from './messages.ts';
import type { Server } from './server.ts';

/** The response of a server that is sealed or not initialized. */
export const SEALED: Response = refusal(503, 'Vault is sealed');

/** What a self-initialized server with a static seal reports. */
const SEAL = {
  type: 'static',
  t: 0,
  n: 0,
  progress: 0,
  nonce: '',
  recovery_seal: true,
  recovery_seal_type: 'shamir',
  commit_date: '',
  migration: false,
  storage_type: 'raft',
};

/**
 * Responds to the paths that need no token, and that a standby does not forward; undefined for all others.
 * @param now milliseconds since the epoch
 */
export function readStatus(server: Server, { path, query = {} }: Request, now: number): Response | undefined {
  switch (path) {
    case 'sys/health':
      return { status: healthCode(server, query), body: healthOf(server, now) };
    case 'sys/seal-status':
      return { status: 200, body: { ...stateOf(server), ...SEAL } };
    case 'sys/leader':
      return server.replica === undefined ? SEALED : { status: 200, body: leadershipOf(server) };
    default:
      return undefined;
  }
}

function healthOf(server: Server, now: number): Fields {
  const knowsLeader = server.advertised !== undefined;
  return {
    ...stateOf(server),
    standby: !server.isLeader,
    replication_performance_mode: knowsLeader ? 'primary' : 'unknown',
    replication_dr_mode: knowsLeader ? 'disabled' : 'unknown',
    server_time_utc: Math.floor(now / 1_000),
  };
}

function stateOf({ disk, replica, settings }: Server): Fields {
  const id = replica && clusterIdIn(replica.entries);
  return {
    initialized: disk.replica !== undefined,
    sealed: replica === undefined,
    version: settings.version,
    ...(id !== undefined && { cluster_id: id, cluster_name: `vault-cluster-${id.slice(0, 8)}` }),
  };
}

function healthCode({ disk, replica, isLeader }: Server, query: Readonly<Record<string, string>>): number {
  if (disk.replica === undefined) return Number(query.uninitcode ?? 501);
  if (replica === undefined) return Number(query.sealedcode ?? 503);
  return isLeader || query.standbyok === 'true' ? 200 : 429;
}

function leadershipOf({ isLeader, advertised, replica, elected }: Server): Fields {
  return {
    ha_enabled: true,
    ...(isLeader && { is_self: true, active_time: new Date(elected).toISOString() }),
    ...(advertised && {
      leader_address: advertised.address,
      leader_cluster_address: `https://${advertised.host}:8201`,
    }),
    raft_committed_index: replica?.index,
    raft_applied_index: replica?.index,
  };
}
