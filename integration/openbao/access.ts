import { findLeader } from '../../src/openbao/leader.ts';
import { login } from '../../src/openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../src/openbao/node.ts';
import { DEFAULT_SNAPSHOT_LIMITS, readSnapshot } from '../../src/openbao/snapshot.ts';
import type { OpenBaoServer } from '../servers/openbao.ts';

/** Ends what a test waits for well before Jest's timeout. */
export const testTimeout = (): AbortSignal => AbortSignal.timeout(100_000);

/** How the product reaches a test cluster, or some of its nodes. */
export function accessTo(server: OpenBaoServer, addresses = server.addresses): ClusterAccess {
  return { addresses, timeout: 10_000, ...(server.ca !== undefined && { ca: server.ca }) };
}

/** The active node of a test cluster and a token that may do everything. */
export async function lead(server: OpenBaoServer): Promise<{ leader: OpenBaoNode; token: string } & Disposable> {
  const leader = await findLeader(accessTo(server), { signal: testTimeout() });
  const session = await login(leader, { kind: 'token', token: await server.adminToken() }, testTimeout());
  return { leader, token: session.token, [Symbol.dispose]: () => leader.close() };
}

/** A whole snapshot of a small cluster. */
export async function snapshotOf(server: OpenBaoServer): Promise<Buffer> {
  using active = await lead(server);
  const limits = { ...DEFAULT_SNAPSHOT_LIMITS, healthSilence: 30_000 };
  const { chunks } = await readSnapshot(active.leader, active.token, limits, testTimeout());
  const copies: Buffer[] = [];
  for await (const chunk of chunks) copies.push(Buffer.from(chunk));
  return Buffer.concat(copies);
}
