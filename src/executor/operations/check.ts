import { randomBytes } from 'node:crypto';
import { asFailure, Failure } from '../../base/failure.ts';
import type { ReportedResult, ReportedServer } from '../../api/report.ts';
import { findLeader, withNodes } from '../../openbao/leader.ts';
import { login, type Credentials, type Session } from '../../openbao/login.ts';
import type { ClusterAccess, OpenBaoNode } from '../../openbao/node.ts';
import { checkPrefix, clusterPrefix, type BackupLocation } from '../../snapshot/keys.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { latestBackup, readCatalogue } from '../repository/catalogue.ts';
import { newestOf, summarizeBackups, type InventoryOptions } from '../maintenance/maintenance.ts';
import { CONSEQUENCES, type Permission } from './iam-policy.ts';

/** The result of one check. */
export interface Finding extends Check {
  readonly ok: boolean;
  /** What was seen, or what is lost without it. */
  readonly description: string;
  readonly failure?: Failure;
}

interface Check {
  readonly side: 'server' | 'store';
  readonly check: 'leader' | 'login' | 'snapshot' | 'settings' | Permission;
  /** Whether backups can be made without it. */
  readonly optional: boolean;
}

const serverCheck = (check: Check['check']): Check => ({ side: 'server', check, optional: false });

/** Runs one check; its failure becomes the finding. */
async function find(check: Check, test: () => Promise<string>): Promise<Finding> {
  try {
    return { ...check, ok: true, description: await test() };
  } catch (error) {
    const failure = asFailure(error);
    // With a wrong setting, backups would go where they are never found.
    const optional = check.optional && failure.code !== 'config';
    return { ...check, ok: false, optional, description: failure.message, failure };
  }
}

const SNAPSHOT = 'sys/storage/raft/snapshot';

/** What was found of OpenBao. */
export interface ServerCheck {
  readonly findings: readonly Finding[];
  /** Absent when no server responded. */
  readonly server?: ReportedServer | undefined;
}

/** Tries what a backup needs of OpenBao: an active server, a login, and the right to read a snapshot. */
export async function checkServer(
  cluster: ClusterAccess,
  credentials: () => Credentials,
  signal: AbortSignal,
): Promise<ServerCheck> {
  let leader: OpenBaoNode | undefined;
  const findings = [
    await find(serverCheck('leader'), async () => {
      leader = await findLeader(cluster, { signal });
      return leader.address;
    }),
  ];
  if (leader === undefined) return { findings, server: await anyOf(cluster, signal) };
  const active = leader;
  let session: Session | undefined;
  let server: ReportedServer | undefined;
  try {
    server = await describe(active, signal);
    findings.push(
      await find(serverCheck('login'), async () => {
        session = await login(active, credentials(), signal);
        return session.warning === undefined ? 'works' : `works, but ${session.warning}`;
      }),
    );
    if (session === undefined) return { findings, server };
    const { token } = session;
    findings.push(await find(serverCheck('snapshot'), () => mayRead(active, token, signal)));
  } finally {
    await session?.end();
    active.close();
  }
  return { findings, server };
}

/** The first server that responds. */
async function anyOf(cluster: ClusterAccess, signal: AbortSignal): Promise<ReportedServer | undefined> {
  const servers = await withNodes(cluster, (nodes) =>
    Promise.all(nodes.map((node) => describe(node, signal))),
  );
  return servers.find(Boolean);
}

/** What a server says that it is; undefined if it does not respond. */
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
  const answer = await leader.request('POST', 'sys/capabilities-self', {
    token,
    body: { paths: [SNAPSHOT] },
    signal,
  });
  const capabilities = (answer as { data?: Record<string, string[]> } | undefined)?.data?.[SNAPSHOT] ?? [];
  if (capabilities.some((capability) => capability === 'read' || capability === 'root')) return 'may be read';
  throw new Failure('server-forbidden', 'the token has no permission to read snapshots', {
    hint: `Add to its policy: path "${SNAPSHOT}" { capabilities = ["read"] }`,
  });
}

/** What was found of the store. */
export interface StoreCheck extends Pick<ReportedResult, 'inventory' | 'recent'> {
  readonly findings: readonly Finding[];
  /** Key of the latest backup that is not a pre-restore one. */
  readonly latest?: string | undefined;
}

/**
 * Tries every right on the store, and looks at the backups that are there.
 * @param place its `origin` is that of the backups that come first
 */
export async function checkStore(
  open: () => Promise<ObjectStore>,
  place: BackupLocation & Pick<InventoryOptions, 'origin' | 'accepted'>,
  now: Date,
  signal: AbortSignal,
): Promise<StoreCheck> {
  let store: ObjectStore | undefined;
  const opened = await find({ side: 'store', check: 'settings', optional: false }, async () => {
    store = await open();
    return store.location;
  });
  if (store === undefined) return { findings: [opened] };
  try {
    const findings = await tryRights(store, place, signal);
    const mayLook = findings.some(({ check, ok }) => check === 'list' && ok);
    return { findings, ...(mayLook && (await lookAtBackups(store, place, now, signal))) };
  } finally {
    store.close();
  }
}

/** What `list` reports; nothing when it cannot be read. */
async function lookAtBackups(
  store: ObjectStore,
  place: BackupLocation & Pick<InventoryOptions, 'origin' | 'accepted'>,
  now: Date,
  signal: AbortSignal,
): Promise<Omit<StoreCheck, 'findings'>> {
  try {
    const { backups, unusable } = await readCatalogue(store, clusterPrefix(place), signal);
    return {
      inventory: summarizeBackups(backups, now, { ...place, unusable }),
      latest: latestBackup(backups, now, place)?.key,
      recent: newestOf(backups, now, place.origin),
    };
  } catch {
    signal.throwIfAborted();
    return {};
  }
}

/** Tries each right with a small object of its own, which it removes again. */
async function tryRights(store: ObjectStore, place: BackupLocation, signal: AbortSignal): Promise<Finding[]> {
  const prefix = clusterPrefix(place);
  const key = `${checkPrefix(prefix)}${randomBytes(4).toString('hex')}`;
  const body = Buffer.from('written by the command check; may be deleted\n');
  const right = (name: Permission, look: () => Promise<string>): Promise<Finding> =>
    find({ side: 'store', check: name, optional: name !== 'write' }, look).then((finding) =>
      finding.ok
        ? finding
        : { ...finding, description: `${finding.description}; without it: ${CONSEQUENCES[name]}` },
    );

  const written = await right('write', async () => {
    await store.putNew(key, body, signal);
    return store.location;
  });
  if (!written.ok) return [written];
  return [
    written,
    await right('abort', async () => {
      const upload = await store.begin(`${key}-upload`, signal);
      await upload.write(body);
      const failure = await upload.abort();
      if (failure !== undefined) throw failure;
      return 'an upload was begun and given up';
    }),
    await right('read', async () => {
      let bytes = 0;
      for await (const chunk of (await store.read(key, signal)).chunks) bytes += chunk.length;
      return `${bytes} bytes`;
    }),
    await right('list', async () => {
      for await (const object of store.list(key, signal))
        if (object.key === key) return 'the object is in the list';
      throw new Failure('store-failed', 'the object just written is not in the list');
    }),
    await right('delete', async () => {
      await store.delete(key, signal);
      return 'the object is gone';
    }),
  ];
}
