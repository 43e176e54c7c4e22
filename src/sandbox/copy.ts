import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { asFailure, Failure } from '../base/failure.ts';
import type { OpenBaoNode } from '../openbao/node.ts';
import type { ProvenArchive } from '../snapshot/archive.ts';
import { migrateSeal, type MigratedSeal } from './migrate-seal.ts';
import { confineNetwork } from './no-network.ts';
import { initialize, initializeWithSeal, makeRootToken, sendSnapshot } from './requests.ts';
import { rewriteBackup } from './rewrite-backup.ts';
import { sealStanzas, type Seal } from './seal-configuration.ts';
import { startServer, waitUntilActive, waitUntilSealed, type Server } from './server.ts';

/** What a copy is made of. */
export interface CopyInput {
  /** OpenBao's, or Vault's, program. */
  readonly program: string;
  /** An existing folder with room for the data three times. */
  readonly folder: string;
  /** Seal of the cluster that was backed up; undefined if it is a Shamir seal, or is not known. */
  readonly seal: Seal | undefined;
  /** What the seal reads from the environment. */
  readonly env: Readonly<Record<string, string>>;
  /** The bytes of the backup. For a seal that needs a network, its beginning is read twice. */
  readonly chunks: () => Promise<AsyncIterable<Buffer>>;
  /** Called when the backup is proven, and when OpenBao has taken it. */
  readonly reached: (stage: 'proven' | 'taken') => void;
  readonly signal: AbortSignal;
}

/** An OpenBao that has taken a backup. It has no network, and disappears when it is closed. */
export interface Copy {
  readonly archive: ProvenArchive;
  readonly node: OpenBaoNode;
  /** How to read all of it; undefined while it is sealed, since that needs people with their unseal keys. */
  readonly open?: { readonly token: string; readonly clusterId: string } | undefined;
  readonly close: () => Promise<void>;
}

type Loaded = Pick<Copy, 'archive' | 'open'>;

/**
 * Starts a copy of a cluster from a backup.
 *
 * It runs without a network. A copy would otherwise revoke leases that its old data calls expired, and rotate passwords, although the
 * living cluster uses them. So only a static seal unseals the copy itself: every other one is asked before the copy starts.
 * @throws {Failure} `snapshot-unproven` for a damaged backup, `restore-refused` if OpenBao does not take it, `rehearsal-failed` if
 *   it does not open with it
 */
export async function openCopy(input: CopyInput): Promise<Copy> {
  const { seal, signal } = input;
  await using resources = new AsyncDisposableStack();
  const folder = await mkdtemp(join(input.folder, 'copy-'));
  resources.defer(() => rm(folder, { recursive: true, force: true }));
  const confine = await confineNetwork(folder, signal);
  const isStatic = seal?.type === 'static';
  const migrated =
    seal === undefined || isStatic
      ? undefined
      : await migrateSeal({ ...input, seal, folder: join(folder, 'seal') }).catch(asFailure);
  signal.throwIfAborted();
  const stanzas = isStatic ? sealStanzas({ ...seal, plugins: [] }) : {};
  const server = resources.use(await startServer({ ...input, stanzas, folder, confine }));
  const copy = await (isStatic ? loadWithStaticSeal(server, input) : loadWithShamir(server, migrated, input));
  const left = resources.move();
  return { ...copy, node: server.node, close: () => left.disposeAsync() };
}

/** The recovery key of the empty server goes into the data, where it makes a root token. */
async function loadWithStaticSeal(server: Server, input: CopyInput): Promise<Loaded> {
  const { node } = server;
  const { signal } = input;
  const { token, key, clusterId: own, recovery } = await initializeWithSeal(server, signal);
  const archive = await sendBackup(node, token, recovery, input);
  const clusterId = await waitUntilActive(server, own, signal);
  return { archive, open: { clusterId, token: await makeRootToken(node, key, signal) } };
}

/** @param migrated undefined leaves the copy sealed; a failure is thrown once it is known that the backup itself is not damaged */
async function loadWithShamir(
  server: Server,
  migrated: MigratedSeal | Failure | undefined,
  input: CopyInput,
): Promise<Loaded> {
  const { node } = server;
  const { signal } = input;
  const { token } = await initialize(node, 'shamir', signal);
  const own = await waitUntilActive(server, undefined, signal);
  const added = migrated === undefined || migrated instanceof Failure ? Buffer.alloc(0) : migrated.entries;
  const archive = await sendBackup(node, token, added, input);
  if (migrated === undefined) return { archive };
  if (migrated instanceof Failure) throw migrated;
  const { unsealKey: key } = migrated;
  await waitUntilSealed(server, signal);
  await node.request('PUT', 'sys/unseal', { body: { key }, signal });
  const clusterId = await waitUntilActive(server, own, signal);
  return { archive, open: { clusterId, token: await makeRootToken(node, key, signal) } };
}

async function sendBackup(
  node: OpenBaoNode,
  token: string,
  added: Buffer,
  { chunks, reached, signal }: CopyInput,
): Promise<ProvenArchive> {
  let archive: ProvenArchive | undefined;
  const tar = rewriteBackup(await chunks(), added, (whole) => {
    archive = whole;
    reached('proven');
  });
  await sendSnapshot(node, token, tar, signal);
  if (archive === undefined) throw new Failure('internal', 'the copy took a backup that was not proven');
  reached('taken');
  return archive;
}
