import type { ReportedServer } from '../../api/report.ts';
import { Failure } from '../../base/failure.ts';
import { findLeader, withNodes } from '../../openbao/leader.ts';
import { login, type Credentials, type Session } from '../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../openbao/node.ts';
import { runCheck, type Check, type Finding } from './finding.ts';

const serverCheck = (check: Check['check']): Check => ({ side: 'server', check, optional: false });

const SNAPSHOT = 'sys/storage/raft/snapshot';

/** The findings about OpenBao. */
export interface ServerCheck {
  readonly findings: readonly Finding[];
  /** Absent when no server responded. */
  readonly server?: ReportedServer | undefined;
}

/** Tests what a backup needs from OpenBao: an active server, a login, and the permission to read a snapshot. */
export async function checkServer(
  cluster: ClusterAccess,
  credentials: () => Credentials,
  signal: AbortSignal,
): Promise<ServerCheck> {
  let leader: OpenBaoNode | undefined;
  const findings = [
    await runCheck(serverCheck('leader'), async () => {
      leader = await findLeader(cluster, { signal, mustBeOnly: true });
      return leader.address;
    }),
  ];
  if (leader === undefined) return { findings, server: await firstResponding(cluster, signal) };
  const active = leader;
  let session: Session | undefined;
  let server: ReportedServer | undefined;
  try {
    server = await describe(active, signal);
    findings.push(
      await runCheck(serverCheck('login'), async () => {
        session = await login(active, credentials(), signal);
        return session.warning === undefined ? 'works' : `works, but ${session.warning}`;
      }),
    );
    if (session === undefined) return { findings, server };
    const { token } = session;
    findings.push(await runCheck(serverCheck('snapshot'), () => mayRead(active, token, signal)));
  } finally {
    await session?.end();
    active.close();
  }
  return { findings, server };
}

/** The first server that responds. */
async function firstResponding(
  cluster: ClusterAccess,
  signal: AbortSignal,
): Promise<ReportedServer | undefined> {
  const servers = await withNodes(cluster, (nodes) =>
    Promise.all(nodes.map((node) => describe(node, signal))),
  );
  return servers.find(Boolean);
}

/** Product, version, storage and seal of a server; undefined if it does not respond. */
async function describe(node: OpenBaoNode, signal: AbortSignal): Promise<ReportedServer | undefined> {
  try {
    const [{ product, version, clusterId }, { storage, type: sealType }] = await Promise.all([
      node.health(signal),
      node.sealStatus(signal),
    ]);
    return { product, version, clusterId, storage, sealType };
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

async function mayRead(leader: OpenBaoNode, token: string, signal: AbortSignal): Promise<string> {
  const response = await leader.request('POST', 'sys/capabilities-self', {
    token,
    body: { paths: [SNAPSHOT] },
    signal,
  });
  const capabilities = (response as { data?: Record<string, string[]> } | undefined)?.data?.[SNAPSHOT] ?? [];
  if (capabilities.some((capability) => capability === 'read' || capability === 'root')) return 'may be read';
  throw new Failure('server-forbidden', 'the token has no permission to read snapshots', {
    hint: `Add to its policy: path "${SNAPSHOT}" { capabilities = ["read"] }`,
  });
}
