import type { ReportedServer } from '../../../api/report.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { findLeader, withNodes } from '../../../openbao/leader.ts';
import { login, type Credentials, type Session } from '../../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../../openbao/node.ts';
import { DEFAULT_SNAPSHOT_LIMITS } from '../../../openbao/snapshot.ts';
import { openSnapshot } from '../../../openbao/snapshot-source.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import { runCheck, type Check, type Finding } from './finding.ts';
import { sentences, words } from '../../../base/words.ts';

const serverCheck = (check: Check['check']): Check => ({ side: 'server', check, optional: false });

const SNAPSHOT = 'sys/storage/raft/snapshot';

/** The findings about OpenBao. */
export interface ServerCheck {
  readonly findings: readonly Finding[];
  /** Absent when no server responded. */
  readonly server?: ReportedServer | undefined;
}

/** Tests what a backup needs from OpenBao: an active server, a login, the permission to read a snapshot, and a seal that signs it. */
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
        return session.warning === undefined ? 'works' : words`works, but ${session.warning}`;
      }),
    );
    if (session === undefined) return { findings, server };
    const { token } = session;
    const snapshot = await runCheck(serverCheck('snapshot'), () => mayRead(active, token, signal));
    findings.push(snapshot);
    if (snapshot.ok) findings.push(...(await checkSeal({ cluster, leader: active, token }, server, signal)));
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

/** Seals whose key the server has in its memory. */
const LOCAL_SEALS = ['shamir', 'static'];
/** Milliseconds for which the test of a seal reads. */
const SEAL_BUDGET = 30_000;

/** A server runs on without its KMS. Only the end of a snapshot shows whether that still signs, so one is read and discarded. */
async function checkSeal(
  access: { readonly cluster: ClusterAccess; readonly leader: OpenBaoNode; readonly token: string },
  server: ReportedServer | undefined,
  signal: AbortSignal,
): Promise<Finding[]> {
  const { clusterId, sealType = 'shamir' } = server ?? {};
  if (clusterId === undefined || LOCAL_SEALS.includes(sealType)) return [];
  const limits = { ...DEFAULT_SNAPSHOT_LIMITS, budget: SEAL_BUDGET };
  const request = { ...access, clusterId, sealType, limits, standbys: true, log: () => undefined };
  const test = async (): Promise<string> => {
    try {
      await verifyStream((await openSnapshot(request, signal)).chunks);
      return `${sealType} has signed a snapshot`;
    } catch (error) {
      const failure = asFailure(error);
      if (failure.code === 'yielded')
        return 'not tested: the snapshot takes too long. A backup shows whether it works';
      const advice = `Check that the servers reach their ${sealType} seal, and that its login is still valid.`;
      throw failure.with({ cause: error, hint: sentences(advice, failure.hintWords) });
    }
  };
  return [await runCheck(serverCheck('seal'), test)];
}
