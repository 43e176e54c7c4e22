import { VERSIONS } from '../../emulators/versions.ts';
import type { Fields, Response } from '../../simulation/openbao/messages.ts';
import { hasStandbyReads } from '../../src/openbao/state.ts';
import { type NodeState, type Peer, STATES } from '../servers/openbao-client.ts';
import { type Engine, ENGINES, pathOf, SECRETS } from './actions.ts';
import { type Client, fieldOf } from './client.ts';
import { type Name, NAMES } from './servers.ts';

/** What one server shows. */
export interface ServerFacts {
  readonly state: NodeState;
  /** Numbers the cluster IDs in the order of initialization; absent if it shows none. */
  readonly cluster?: number;
  /** Such as `node-0 voter leader`, or the status if it does not list them. */
  readonly peers?: readonly string[] | number;
  /** By path: the value, or the status if it is not 404. */
  readonly secrets?: Fields;
}

/** What all servers show. */
export type Facts = Readonly<Record<Name, ServerFacts>>;

/** The state of each server. */
export type States = Readonly<Record<Name, NodeState>>;

/**
 * Whether the real standbys serve requests themselves, as those of the fake do. Those of 2.4 forward or redirect them,
 * so there only their state and cluster ID are compared.
 */
export const STANDBYS_SERVE = hasStandbyReads({ version: VERSIONS.openbao });

/** Reads the states of all servers. */
export async function readStates(client: Client): Promise<States> {
  const stateOf = async (name: Name): Promise<NodeState> => STATES[(await client.health(name)).status] ?? 'down';
  return Object.fromEntries(await Promise.all(NAMES.map(async (name) => [name, await stateOf(name)]))) as States;
}

/** Reads the facts of all servers, and changes nothing. */
export async function readFacts(client: Client): Promise<Facts> {
  const facts = await Promise.all(NAMES.map(async (name) => [name, await readServer(client, name)] as const));
  return Object.fromEntries(facts) as Facts;
}

async function readServer(client: Client, name: Name): Promise<ServerFacts> {
  const { status, cluster, token } = await client.health(name);
  const state = STATES[status] ?? 'down';
  if (cluster < 0) return { state };
  if (state === 'standby' && !STANDBYS_SERVE) return { state, cluster };
  const read = (path: string): Promise<Response> => client.servers.send(name, { method: 'GET', path, token });
  return {
    state,
    cluster,
    peers: peersIn(await read('sys/storage/raft/configuration')),
    secrets: await readSecrets(read),
  };
}

function peersIn(response: Response): readonly string[] | number {
  const peers = fieldOf(response, 'data', 'config', 'servers') as (Peer & { leader: boolean })[] | undefined;
  if (peers === undefined) return response.status;
  return peers
    .map(({ node_id: id, voter, leader }) => `${id}${voter ? ' voter' : ''}${leader ? ' leader' : ''}`)
    .sort();
}

async function readSecrets(read: (path: string) => Promise<Response>): Promise<Fields> {
  const secrets: Record<string, unknown> = {};
  for (const engine of Object.keys(ENGINES) as Engine[]) {
    for (const path of SECRETS.map((secret) => pathOf(engine, secret))) {
      const response = await read(path);
      const value = fieldOf(response, 'data', 'value') ?? fieldOf(response, 'data', 'data', 'value');
      if (response.status !== 404) secrets[path] = value ?? `status ${response.status}`;
    }
  }
  return secrets;
}
