import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { Failure } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';
import type { ClusterAccess } from '../../openbao/node.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { RestoreMarker } from '../../openbao/restore-marker.ts';
import type { ClusterNames } from '../../model/names.ts';
import type { SecretCache } from './secret-cache.ts';

/** Sends a request to the active member with the operator's rights; undefined for an empty answer. */
export type Send = (
  method: string,
  path: string,
  body?: object,
  query?: Readonly<Record<string, string>>,
) => Promise<unknown>;

/** A server as the Raft cluster knows it. */
export interface Peer {
  readonly node_id: string;
  readonly leader: boolean;
  readonly voter: boolean;
}

/** Members that have not all the data yet or do not say so, by name, with what they say. */
export type Lagging = ReadonlyMap<string, ServerState>;

/** Which members have the data, and which of them may vote, as OpenBao says at this moment. */
export interface Replication {
  readonly lagging: Lagging;
  /** The servers of the Raft cluster; undefined where they were not asked for, or the operator may not ask. */
  readonly peers?: readonly Peer[];
  /** Why it may not ask. */
  readonly refusal?: Failure | undefined;
}

/** The OpenBao of one cluster. Whatever is not said otherwise throws a {@link Failure}: `no-leader`, `login-refused` and the like. */
export interface OpenBao {
  /** Logs in at the active member, and out again when `work` is done. */
  withSession<T>(work: (send: Send) => Promise<T>): Promise<T>;
  /** What each member says of itself, those included that come or go. Never rejects for what they say. */
  readStates(): Promise<ServerState[]>;
  /** Asks members themselves whether they have all the data. */
  findLagging(members: readonly string[]): Promise<Lagging>;
  /**
   * Asks the leader who may vote. Of members whose own answer is not clear, it also knows whether they follow.
   * @param lagging what {@link findLagging} has found
   */
  readReplication(lagging: Lagging): Promise<Replication>;
  /** Whether OpenBao was set up for the operator. Throws when it was and refuses the operator all the same. */
  knowsOperator(): Promise<boolean>;
  /**
   * Whether the data was set up under the seal key that is in the Secret now: then OpenBao knows the login that hangs on it. False
   * where it does not answer, or has no such login.
   */
  knowsSealKey(): Promise<boolean>;
  /**
   * A token that may restore, with a mark that goes when the data is replaced. It has to outlive this reconcile: end it with
   * {@link revokeToken}.
   */
  createRestoreToken(): Promise<RestoreMarker>;
  /** Revokes a token, if it is still known. */
  revokeToken(token: string): Promise<void>;
  /**
   * Fits the operator's login to this cluster, by the one that hangs on the seal key alone. After a restore the login may be
   * that to another cluster, or of an operator elsewhere.
   */
  regainAccess(): Promise<void>;
  /**
   * Creates the logins of the operator and of backups with the token of an administrator, where a Secret has one, and deletes that
   * Secret. This is for data that never had those logins.
   * @returns whether there was a token
   */
  useAdminToken(): Promise<boolean>;
  /** How its members are reached, for what needs no login. */
  access(): Promise<ClusterAccess>;
  /** Waits for something that OpenBao does by itself within so many milliseconds. */
  wait(milliseconds: number): Promise<void>;
}

/** The part of {@link OpenBao} that changes nothing. */
export type OpenBaoReader = Pick<
  OpenBao,
  'readStates' | 'findLagging' | 'readReplication' | 'knowsOperator' | 'knowsSealKey' | 'access'
>;

/** Identifies the OpenBao of a cluster. */
export interface OpenBaoTarget {
  readonly cluster: Stored<OpenBaoCluster>;
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  /** URLs of all members. */
  readonly addresses: readonly string[];
  readonly secrets: SecretCache;
  readonly signal: AbortSignal;
}
