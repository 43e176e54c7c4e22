import type { Route } from './data-api.ts';
import { type Call, DONE, found, refusal, type Response } from './messages.ts';
import type { Raft } from './raft.ts';
import type { Server } from './server.ts';

/** The paths by which a leader shows and changes its peers. */
export function raftRoutes(raft: Raft, leader: Server): Route[] {
  const { peers = [], index } = leader.replica ?? {};
  const setVote = ({ body }: Call, isVoter: boolean): Response => {
    const peer = peers.find(({ id }) => id === body.server_id);
    if (peer === undefined || peer.isVoter === isVoter) {
      const problem = isVoter ? 'server is not a non-voter' : 'server is already a non-voter';
      return refusal(500, `1 error occurred:\n\t* ${problem}\n\n`);
    }
    raft.setVote(leader, peer.id, isVoter);
    return DONE;
  };
  const readPeers = (): Response => {
    const servers = peers.map(({ id, host, isVoter }) => ({
      node_id: id,
      address: `${host}:8201`,
      leader: host === leader.settings.host,
      voter: isVoter,
    }));
    return found({ config: { index, servers } });
  };
  const readAutopilot = (): Response => {
    const servers = peers.map(({ id, host }) => [id, { healthy: raft.at(host)?.leader === leader }] as const);
    return found({ servers: Object.fromEntries(servers) });
  };
  const removePeer = ({ body }: Call): Response => {
    raft.changePeers(leader, (all) => all.filter(({ id }) => id !== body.server_id));
    return DONE;
  };
  const stepDown = (): Response => {
    raft.stepDown(leader);
    return DONE;
  };
  return [
    [/^sys\/storage\/raft\/configuration$/, readPeers],
    [/^sys\/storage\/raft\/autopilot\/state$/, readAutopilot],
    [/^sys\/storage\/raft\/remove-peer$/, removePeer],
    [/^sys\/storage\/raft\/promote$/, (call) => setVote(call, true)],
    [/^sys\/storage\/raft\/demote$/, (call) => setVote(call, false)],
    [/^sys\/step-down$/, stepDown],
  ];
}
