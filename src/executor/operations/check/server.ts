import type { ReportedServer } from '../../../api/report.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import { asFailure, Failure, type FailureCode } from '../../../base/failure.ts';
import { sentences, words } from '../../../base/words.ts';
import { hasCapability } from '../../../openbao/capabilities.ts';
import { findLeader, withNodes } from '../../../openbao/leader.ts';
import { type Credentials, login, type Session, withLogin } from '../../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../../openbao/node.ts';
import { DEFAULT_SNAPSHOT_LIMITS, readSnapshot, SNAPSHOT_PATH } from '../../../openbao/snapshot.ts';
import { openSnapshot } from '../../../openbao/snapshot-source.ts';
import { type Check, type CheckFinding, notChecked, runCheck } from './finding.ts';

const serverCheck = (check: Check['check']): Check => ({ side: 'server', check, optional: false });

/** The findings about OpenBao. */
export interface ServerCheck {
  readonly findings: readonly CheckFinding[];
  /** The server that was checked; absent when no server responded. */
  readonly server?: ReportedServer | undefined;
}

/**
 * Tests what a backup needs from OpenBao: an active server, a login, the permission to read a snapshot, and a seal that
 * signs it.
 */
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
    const snapshot = await checkSnapshot(active, token, credentials, signal);
    findings.push(snapshot);
    if (snapshot.ok) findings.push(...(await checkSeal({ cluster, leader: active, token }, server, signal)));
  } finally {
    await session?.end();
    active.close();
  }
  return { findings, server };
}

/** The first server that responds. */
async function firstResponding(cluster: ClusterAccess, signal: AbortSignal): Promise<ReportedServer | undefined> {
  const servers = await withNodes(cluster, (nodes) => Promise.all(nodes.map((node) => describe(node, signal))));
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

/** Asks the server whether the token may read snapshots. If the token may not ask, a snapshot is begun instead. */
async function checkSnapshot(
  leader: OpenBaoNode,
  token: string,
  credentials: () => Credentials,
  signal: AbortSignal,
): Promise<CheckFinding> {
  const finding = await runCheck(serverCheck('snapshot'), async () => {
    const mayRead = await hasCapability(leader, token, { path: SNAPSHOT_PATH, capability: 'read' }, signal);
    if (mayRead === true) return 'may be read';
    if (mayRead === false) {
      throw new Failure('server-forbidden', 'the token has no permission to read snapshots', {
        hint: `Add to its policy: path "${SNAPSHOT_PATH}" { capabilities = ["read"] }`,
      });
    }
    // With its own login, as a backup has: a role's tokens may be good for one request.
    await withLogin(leader, credentials(), signal, (fresh) => beginSnapshot(leader, fresh, signal));
    return 'may be read: the server began to send one';
  });
  const { failure } = finding;
  if (failure === undefined || REFUSALS.includes(failure.code) || signal.aborted) return finding;
  const why = failure.code === 'yielded' ? TOO_LONG : words`a snapshot did not begin: ${failure.words}`;
  return notChecked(finding, words`the token may not read its capabilities, and ${why}`);
}

/** Failures that a backup with the same login would have too. */
const REFUSALS: readonly FailureCode[] = ['server-forbidden', 'login-refused', 'config'];
const TOO_LONG = 'the snapshot takes too long. A backup shows whether it works';
/**
 * Milliseconds to wait for the first bytes of a snapshot. A large database needs minutes, but a refusal comes at once.
 */
const BEGIN_BUDGET_MS = 5_000;

/** Requests a snapshot, and ends the request at its first bytes. */
async function beginSnapshot(leader: OpenBaoNode, token: string, signal: AbortSignal): Promise<void> {
  const limits = { ...DEFAULT_SNAPSHOT_LIMITS, budget: BEGIN_BUDGET_MS };
  const chunks = (await readSnapshot(leader, token, limits, signal)).chunks[Symbol.asyncIterator]();
  await chunks.next();
  await chunks.return?.();
}

/** Seals whose key the server has in its memory. */
const LOCAL_SEALS = ['shamir', 'static'];
/** Milliseconds for which the test of a seal reads. */
const SEAL_BUDGET_MS = 30_000;

/**
 * Tests that a remote seal still signs snapshots. A server runs on without its KMS, and only the end of a snapshot
 * shows the signature, so a snapshot is read and discarded.
 */
async function checkSeal(
  access: { readonly cluster: ClusterAccess; readonly leader: OpenBaoNode; readonly token: string },
  server: ReportedServer | undefined,
  signal: AbortSignal,
): Promise<CheckFinding[]> {
  const { clusterId, sealType = 'shamir' } = server ?? {};
  if (clusterId === undefined || LOCAL_SEALS.includes(sealType)) return [];
  const limits = { ...DEFAULT_SNAPSHOT_LIMITS, budget: SEAL_BUDGET_MS };
  const request = { ...access, clusterId, sealType, limits, standbys: true, log: () => undefined };
  const test = async (): Promise<string> => {
    try {
      await verifyStream((await openSnapshot(request, signal)).chunks);
      return `${sealType} has signed a snapshot`;
    } catch (error) {
      const failure = asFailure(error);
      const advice = `Check that the servers reach their ${sealType} seal, and that its login is still valid.`;
      throw failure.with({ cause: error, hint: sentences(advice, failure.hintWords) });
    }
  };
  const finding = await runCheck(serverCheck('seal'), test);
  const { code } = finding.failure ?? {};
  if (code === 'yielded') return [notChecked(finding, TOO_LONG)];
  // The permission is settled by now, so this token was good for only a few requests.
  return [code === 'server-forbidden' ? notChecked(finding, 'the token has used up its requests') : finding];
}
