import type { Request, Response } from '../../simulation/openbao/messages.ts';
import type { SelfInitRequest } from '../../src/api/cluster/self-init.ts';
import { selfInit, testTrust } from '../servers/openbao-config.ts';

/** The members of the first cluster. */
export const MEMBERS = ['node-0', 'node-1', 'node-2'] as const;
/** The server of a second cluster. */
export const OTHER = 'other';
/** The names of all servers. Each is a Raft ID and a host. */
export const NAMES = [...MEMBERS, OTHER] as const;
/** The name of a server. */
export type Name = (typeof NAMES)[number];

/** The IDs of the static seal's current key, and of its previous one. */
export type Keys = readonly [current: string, previous?: string | undefined];

/** What a server is started with. */
export interface Start {
  readonly keys: Keys;
  /** Whether an empty disk becomes a new cluster. Otherwise it joins {@link MEMBERS}. */
  readonly initializes: boolean;
}

/** What can happen to the disk of a stopped server. */
export type DiskChange = 'lose' | 'copy' | 'put back';

/** Servers with a disk each: real ones, or those of the fake. */
export interface Servers {
  /** Starts a stopped server, and does not wait for its state. */
  start(name: Name, start: Start): Promise<void>;
  /** Ends a server, by SIGTERM if `isOrderly`. */
  stop(name: Name, isOrderly: boolean): Promise<void>;
  changeDisk(name: Name, change: DiskChange): Promise<void>;
  /** Sends a request to a server. The status is 0 if the server does not respond. */
  send(name: Name, request: Request): Promise<Response>;
  /** Lets milliseconds pass. */
  pass(milliseconds: number): Promise<void>;
}

/** The password of the user `alice`. */
export const PASSWORD = 'correct horse';

/** The 64 hexadecimal digits of the seal key with an ID. */
export function keyOf(id: string): string {
  return Buffer.alloc(32, id).toString('hex');
}

/** The self-initialization of all test servers, and a user who may read `secret/`. */
export function firstRequests(): SelfInitRequest[] {
  const requests = {
    userpass: ['sys/auth/userpass', { type: 'userpass' }],
    reader: ['sys/policies/acl/reader', { policy: 'path "secret/*" { capabilities = ["read"] }' }],
    alice: ['auth/userpass/users/alice', { password: PASSWORD, token_policies: ['reader'] }],
  } as const;
  return [
    ...selfInit(testTrust()),
    ...Object.entries(requests).map(([name, [path, data]]) => ({
      name,
      path,
      data,
      operation: 'update' as const,
    })),
  ];
}
