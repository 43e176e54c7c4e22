import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { Finding } from '../../api/condition.ts';
import type { Failure } from '../../base/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { addressOf, type ClusterNames } from '../../model/names.ts';
import type { ClusterAccess } from '../../openbao/node.ts';
import type { Probe } from '../../openbao/probe.ts';
import type { RestoreMarker } from '../../openbao/restore-marker.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { SecretCache } from './secret-cache.ts';

/** Sends a request to the leader with the operator's token; undefined for an empty response. */
export type SendToLeader = (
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

/** The states of members that are behind or do not respond, by name. */
export type Lagging = ReadonlyMap<string, ServerState>;

/** Which members have the data and which are voters, as OpenBao reports it now. */
export interface Replication {
  readonly lagging: Lagging;
  /** The servers of the Raft cluster; undefined if they were not read, or the operator cannot log in. */
  readonly peers?: readonly Peer[];
  /** Why the operator cannot log in. */
  readonly refusal?: Failure | undefined;
}

/** An auth method or a secrets engine. */
export interface ServerMount {
  /** Such as `auth/ldap/` or `secret/`. */
  readonly path: string;
  readonly type: string;
  /** False if an external plugin runs it. */
  readonly isBuiltIn: boolean;
}

/** What the operator sees of the root namespace. */
export interface Mounts {
  readonly methods: readonly ServerMount[];
  readonly engines: readonly ServerMount[];
  /** The namespaces in it, whose mounts the operator may not read. */
  readonly namespaces: readonly string[];
  /**
   * Paths that the operator may not read, so that their lists are empty. Earlier releases allowed it only `sys/auth`.
   */
  readonly forbidden: readonly string[];
}

/** What the token of an administrator is used for. */
export interface Repair {
  /** The earliest creation time of the token's Secret. An older Secret is left alone: it may be the user's own. */
  readonly since?: Date | undefined;
  /** Whether the login of backups is known to fail, so that they get one of the operator's own. */
  readonly replacesBackupLogin?: boolean;
}

/** The OpenBao of one cluster. Unless noted, methods throw a {@link Failure} such as `no-leader` or `login-refused`. */
export interface OpenBao {
  /** Logs in at the active member, and out again when `work` is done. */
  withSession<T>(work: (send: SendToLeader) => Promise<T>): Promise<T>;
  /** The state of each member, including those being added or removed. A member's failure is part of its state. */
  readStates(): Promise<ServerState[]>;
  /** Sends a member a real request that needs no login. A failure is part of the result. */
  probe(member: string): Promise<Probe>;
  /** Finds the members that do not have all the data, by their own responses. */
  findLagging(members: readonly string[]): Promise<Lagging>;
  /**
   * Reads the voters from the leader, and whether members with an unclear response follow it.
   * @param lagging the result of {@link findLagging}
   */
  readReplication(lagging: Lagging): Promise<Replication>;
  /** Those of some members that the leader finds unhealthy, and whose own responses do not refute that. */
  findBehind(send: SendToLeader, members: readonly string[]): Promise<string[]>;
  /** Reads the auth methods, secrets engines and namespaces from the leader. */
  readMounts(): Promise<Mounts>;
  /** Whether OpenBao was initialized for the operator. Throws if it was, but refuses the login. */
  knowsOperator(): Promise<boolean>;
  /**
   * Whether the data was initialized with the seal key that is in the Secret now, by trying the login derived from that
   * key. False if OpenBao does not respond, or has no such login.
   */
  knowsSealKey(): Promise<boolean>;
  /**
   * A token that may restore, with a marker that disappears when the data is replaced. It outlives this reconcile: end
   * it with {@link revokeToken}.
   */
  createRestoreToken(): Promise<RestoreMarker>;
  /** Revokes a token, if it is still known. */
  revokeToken(token: string): Promise<void>;
  /**
   * Repairs the operator's login, using the login derived from the seal key. After a restore it may be that of another
   * cluster or operator.
   */
  regainAccess(): Promise<void>;
  /**
   * Creates or repairs all that the operator owns in OpenBao with the token of an administrator, where a Secret has
   * one, and deletes that Secret.
   * @returns whether there was a token
   */
  useAdminToken(repair?: Repair): Promise<boolean>;
  /**
   * Like {@link withSession}, with the rights to rotate the root key and the keyring. Data that lacks them gets them
   * first.
   * @throws {Failure} `server-forbidden` if that takes the token of an administrator; the hint has the command
   */
  withRotationSession<T>(work: (send: SendToLeader) => Promise<T>): Promise<T>;
  /**
   * Makes the recovery login accept only this seal key, resets the operator's roles, and revokes all tokens of both
   * logins, including that of a running restore. It can be repeated. Throws as {@link withRotationSession} does.
   */
  renewRecoveryLogin(sealKey: Buffer): Promise<void>;
  /**
   * A short-lived token of an administrator. Throws as {@link withRotationSession} does.
   * @param announce called right before; there is no token if it fails
   */
  createEmergencyToken(user: string, announce: () => Promise<void>): Promise<string>;
  /** Brings the emergency login in line with the spec, and returns its condition. */
  maintainEmergencyLogin(send: SendToLeader): Promise<Finding>;
  /** Addresses and CA of the members, for requests that need no login. */
  access(): Promise<ClusterAccess>;
  /** Waits for OpenBao to finish something by itself. */
  wait(milliseconds: number): Promise<void>;
}

/** The part of {@link OpenBao} that changes nothing. */
export type OpenBaoReader = Pick<
  OpenBao,
  | 'readStates'
  | 'probe'
  | 'findLagging'
  | 'readReplication'
  | 'readMounts'
  | 'knowsOperator'
  | 'knowsSealKey'
  | 'access'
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

/** The state of a member, among those that were read from the servers. */
export function stateOfMember(
  states: readonly ServerState[],
  names: ClusterNames,
  member: string,
): ServerState | undefined {
  return states.find(({ address }) => address.startsWith(addressOf(names, member)));
}
