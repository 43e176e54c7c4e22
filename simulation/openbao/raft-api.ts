import type { Route } from './data-api.ts';
import { type Call, DONE, failure, found, readOrWrite, type Response } from './messages.ts';
import type { Raft } from './raft.ts';
import type { Server } from './server.ts';

/** The key of autopilot's settings, which are stored, but have no effect. */
const AUTOPILOT = 'core/raft/autopilot/configuration';

/** The paths by which a leader shows and changes its peers. A standby serves only its own list of them. */
export function raftRoutes(raft: Raft, leader: Server): Route[] {
  const { peers = [], index } = leader.replica ?? {};
  const setVote = ({ body }: Call, isVoter: boolean): Response => {
    const peer = peers.find(({ id }) => id === body.server_id);
    if (peer === undefined || peer.isVoter === isVoter) {
      const problem = isVoter ? 'server is not a non-voter' : 'server is already a non-voter';
      return failure(500, problem);
    }
    raft.setVote(leader, peer.id, isVoter);
    return DONE;
  };
  const readPeers = (): Response => {
    const servers = peers.map(({ id, host, isVoter }) => ({
      node_id: id,
      address: `${host}:8201`,
      leader: host === leader.leader?.settings.host,
      voter: isVoter,
    }));
    return found({ config: { index, servers } });
  };
  const readAutopilot = (): Response => {
    const isHealthy = (server?: Server): boolean => server?.leader === leader && server.replica !== undefined;
    const servers = peers.map(({ id, host }) => {
      const healthy = isHealthy(raft.at(host));
      // A real leader keeps the last index of a silent peer, which is at most the one at which it fell silent.
      return [id, { address: `${host}:8201`, healthy, last_index: healthy ? index : 0 }] as const;
    });
    return found({ servers: Object.fromEntries(servers) });
  };
  const removePeer = ({ body }: Call): Response => {
    raft.changePeers(leader, (all) => all.filter(({ id }) => id !== body.server_id));
    // The change needs a majority of the remaining voters. It stays in the log even without one.
    const isCommitted = leader.isLeader || body.server_id === leader.settings.id;
    return isCommitted ? DONE : failure(500, 'leadership lost while committing log');
  };
  const stepDown = (): Response => {
    raft.resign(leader);
    return DONE;
  };
  return [
    [/^sys\/storage\/raft\/configuration$/, readPeers],
    [/^sys\/storage\/raft\/autopilot\/state$/, readAutopilot],
    [/^sys\/storage\/raft\/autopilot\/configuration$/, (call) => readOrWrite(call, AUTOPILOT, call.body)],
    [/^sys\/storage\/raft\/remove-peer$/, removePeer],
    [/^sys\/storage\/raft\/promote$/, (call) => setVote(call, true)],
    [/^sys\/storage\/raft\/demote$/, (call) => setVote(call, false)],
    [/^sys\/step-down$/, stepDown],
  ];
}
