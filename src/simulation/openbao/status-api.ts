import { clusterIdIn } from './first-data.ts';
import { type Fields, refusal, type Request, type Response } from './messages.ts';
import type { Server } from './server.ts';

/** The response of a server that is sealed or not initialized. */
export const SEALED: Response = refusal(503, 'Vault is sealed');

/** Responds to the paths that need no token, and that a standby does not forward; undefined for all others. */
export function readStatus(server: Server, { path, query = {} }: Request): Response | undefined {
  switch (path) {
    case 'sys/health':
      return { status: healthCode(server, query), body: { ...stateOf(server), standby: !server.isLeader } };
    case 'sys/seal-status':
      return { status: 200, body: { ...stateOf(server), type: 'static', storage_type: 'raft' } };
    case 'sys/leader':
      return server.replica === undefined ? SEALED : { status: 200, body: leadershipOf(server) };
    default:
      return undefined;
  }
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

function leadershipOf({ isLeader, leader, replica, elected }: Server): Fields {
  return {
    ha_enabled: true,
    is_self: isLeader,
    ...(isLeader && { active_time: new Date(elected).toISOString() }),
    leader_address: leader?.address ?? '',
    raft_applied_index: replica?.index,
  };
}
