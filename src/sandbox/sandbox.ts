import { join } from 'node:path';
import { type AuditDevice, type AuditSettings, summarizeAuditDevice } from '../api/audit-device.ts';
import type { PartFault } from '../api/faults.ts';
import type { UnsealKeys } from '../api/unseal-keys.ts';
import type { VerifiedArchive } from '../archive/archive.ts';
import { asFailure, Failure } from '../base/failure.ts';
import type { OnBytes } from '../base/long-step.ts';
import type { OpenBaoNode, ServerHealth } from '../openbao/node.ts';
import { makeRootToken } from '../openbao/root-token.ts';
import { requireSignedSums } from '../reader/signed-sums.ts';
import { readAuditDevices, usedAuditTables, type UsedSandbox } from './audit-devices.ts';
import { findRefusedAuditOptions } from './audit-options.ts';
import { storedRootKeyIn } from './core-entries.ts';
import { requireAnyEngine } from './engines.ts';
import { blameData, explainFor, type LoadingStage } from './explain.ts';
import { type MigratedSeal, migrateSeal } from './migrate-seal.ts';
import { confineNetwork } from './no-network.ts';
import { initialize, initializeWithSeal, sendSnapshot } from './requests.ts';
import { type BackupSetup, rewriteBackup } from './rewrite-backup.ts';
import { type Seal, sealStanzas } from './seal-configuration.ts';
import { poll, type Server, startServer, waitForLeases, waitUntilActive, waitUntilStored } from './server.ts';
import { staticKeysOf } from './static-keys.ts';
import { followStoring } from './storing-progress.ts';
import { unpackBackup, type UnpackedBackup } from './unpack-backup.ts';
import { requireKnownSeal, unsealWith } from './unseal.ts';
import { createWorkFolder, sweepWorkFolders } from './work-folder.ts';
import { keyHint } from './wrong-key.ts';

/** Input of {@link openSandbox}. */
export interface SandboxInput {
  /** The OpenBao or Vault binary. */
  readonly program: string;
  /** Another binary for a seal that needs a network. */
  readonly sealProgram?: string | undefined;
  /** Product and version that made the backup, for error messages. */
  readonly maker?: string | undefined;
  /** Called with the state of the empty server, before it gets the backup. It throws if the two do not fit. */
  readonly requireFit?: ((server: ServerHealth) => void) | undefined;
  /** An existing folder with room for five times the data. */
  readonly folder: string;
  /** The size of the backup, with which the time limits grow. */
  readonly bytes?: number | undefined;
  /** Is told how much of the backup the server has stored. */
  readonly progress?: OnBytes | undefined;
  /** Seal of the cluster that was backed up; undefined if it is a Shamir seal, or is not known. */
  readonly seal: Seal | undefined;
  /** For a Shamir seal, which stays sealed without them. */
  readonly unsealKeys?: UnsealKeys | undefined;
  /** Environment variables for the seal. */
  readonly env: Readonly<Record<string, string>>;
  /**
   * Restarts the server as soon as it has stored the backup, instead of waiting out the five seconds that OpenBao gives
   * its standbys. Not for a rehearsal, which measures a real restore.
   */
  readonly isQuick?: boolean | undefined;
  /** The command that repeats the run in our image, for a machine that cannot run a sandbox. */
  readonly containerCommand?: (() => string) | undefined;
  /** The bytes of the backup. For a seal that needs a network, its beginning is read twice. */
  readonly chunks: () => Promise<AsyncIterable<Buffer>>;
  /** Called when the backup is verified, and when OpenBao has accepted it. */
  readonly onStage: (stage: 'verified' | 'accepted') => void;
  readonly signal: AbortSignal;
}

/** An OpenBao restored from a backup. It has no network, and is deleted when it is closed. */
export interface Sandbox {
  readonly archive: VerifiedArchive;
  readonly node: OpenBaoNode;
  /** Root access; undefined if it stays sealed because it needs unseal keys. */
  readonly open?: { readonly token: string; readonly clusterId: string } | undefined;
  /** Names of the backup's external plugins, which the sandbox does not run. */
  readonly plugins: readonly string[];
  /** Names of the groups that it has found damaged at its start. Only its log shows that it has deleted them. */
  readonly deletedGroups: readonly string[];
  /**
   * Reads the backup's audit devices, which the sandbox does not use. Call it last: the sandbox cannot be read
   * afterwards.
   * @returns undefined if there are some, and they cannot be read
   */
  readonly readAuditDevices: () => Promise<readonly AuditDevice[] | undefined>;
  /**
   * Finds the audit devices whose options the program refuses. It ends the sandbox as `readAuditDevices` does.
   * @returns undefined if they cannot be tried
   */
  readonly tryAuditOptions: () => Promise<readonly PartFault[] | undefined>;
  /** Whether it has loaded its leases in time. It throws if one of them is broken. */
  readonly waitForLeases: () => Promise<boolean>;
  /** For `catch`, before it is closed: adds its log to the error of a request. */
  readonly quoteLog: (error: unknown) => Promise<never>;
  readonly close: () => Promise<void>;
}

/** A backup that a server has accepted. */
interface Sent {
  readonly archive: VerifiedArchive;
  readonly setup: BackupSetup;
  /** Entries that were added to it. */
  readonly added: Buffer;
}

/** An empty server, and the backup that it is to get. */
interface Loading {
  readonly empty: Server;
  readonly backup: UnpackedBackup;
  /** Starts it again once it has replaced the data of the cluster with this ID. */
  readonly restart: (initialId: string) => Promise<Server>;
}

interface Loaded extends Sent {
  /** The process that has the data. */
  readonly server: Server;
  readonly open?: { readonly token: string; readonly clusterId: string; readonly keys: readonly string[] };
}

/**
 * Starts a sandbox from a backup.
 *
 * It runs without a network. Otherwise it would revoke leases that have expired in its old data, and rotate passwords,
 * that the live cluster still uses. So only a static seal unseals it directly: any other seal is migrated before the
 * sandbox starts.
 * @throws {Failure} `snapshot-unproven` for a damaged backup, `restore-refused` if OpenBao rejects it,
 * `rehearsal-failed` if it does not unseal
 */
export async function openSandbox(input: SandboxInput): Promise<Sandbox> {
  return await startSandbox(input).catch(explainFor(input));
}

async function startSandbox(input: SandboxInput): Promise<Sandbox> {
  const { seal, signal } = input;
  await sweepWorkFolders(input.folder);
  await using resources = new AsyncDisposableStack();
  const { path: folder } = resources.use(await createWorkFolder(input.folder));
  const { withoutNetwork, withNetwork } = await confineNetwork({ ...input, folder });
  const isStatic = seal?.type === 'static';
  const migrated =
    seal === undefined || isStatic
      ? undefined
      : await migrateSeal({
          ...input,
          program: input.sealProgram ?? input.program,
          seal,
          folder: join(folder, 'seal'),
          confine: withNetwork,
        }).catch(asFailure);
  signal.throwIfAborted();
  const serverInput = {
    ...input,
    stanzas: isStatic ? sealStanzas({ ...seal, plugins: [] }) : {},
    folder,
    confine: withoutNetwork,
  };
  const empty = resources.use(await startServer(serverInput));
  let running = empty;
  const restart: Loading['restart'] = async (initialId) => {
    await waitUntilStored(empty, initialId, signal);
    await empty[Symbol.asyncDispose]();
    running = resources.use(await startServer(serverInput));
    return running;
  };
  const health = await empty.node.health(signal);
  input.requireFit?.(health);
  let stage: LoadingStage = 'empty';
  const quoteLog: Sandbox['quoteLog'] = (error) => blameData(running, { stage, health, maker: input.maker }, error);
  using whileLoading = new DisposableStack();
  const onStage: SandboxInput['onStage'] = (reached) => {
    input.onStage(reached);
    if (reached !== 'accepted') return;
    stage = 'loading';
    whileLoading.use(followStoring(empty.pid, input.bytes ?? 0, input.progress));
  };
  using backup = unpackBackup(input.chunks());
  const loading = { empty, backup, restart };
  const loaded = isStatic
    ? loadWithStaticSeal(loading, { ...input, onStage })
    : loadWithShamir(loading, migrated, { ...input, onStage });
  const { server, archive, setup, added, open } = await loaded.catch(quoteLog);
  const { node } = server;
  if (open !== undefined) await requireAnyEngine({ node, token: open.token, signal }, archive).catch(quoteLog);
  stage = 'open';
  const kept = resources.move();
  return {
    archive,
    node,
    open,
    plugins: setup.plugins,
    deletedGroups: [...server.log.deletedGroups],
    waitForLeases: () => waitForLeases(server, signal),
    ...auditQuestions(
      open && { ...open, server, input: serverInput },
      Buffer.concat([setup.coreEntries, added]),
      signal,
    ),
    quoteLog,
    close: () => kept.disposeAsync(),
  };
}

/** @param entries the keys and audit tables of the backup, as stored in `state.bin` */
function auditQuestions(
  used: UsedSandbox | undefined,
  entries: Buffer,
  signal: AbortSignal,
): Pick<Sandbox, 'readAuditDevices' | 'tryAuditOptions'> {
  const unlessAborted = (): undefined => {
    signal.throwIfAborted();
  };
  let reading: Promise<AuditSettings[] | undefined> | undefined;
  const read = async (): Promise<AuditSettings[] | undefined> => {
    if (usedAuditTables(entries).length === 0) return [];
    reading ??= used && readAuditDevices(used, entries).catch(unlessAborted);
    return reading;
  };
  return {
    readAuditDevices: async () => (await read())?.map(summarizeAuditDevice),
    tryAuditOptions: async () => used && findRefusedAuditOptions(used.input, (await read()) ?? []).catch(unlessAborted),
  };
}

/**
 * Loads a backup into a server with a static seal. The recovery key of the empty server goes into the data, where it
 * makes a root token.
 */
async function loadWithStaticSeal({ empty, backup, restart }: Loading, input: SandboxInput): Promise<Loaded> {
  const { signal } = input;
  const { token, key, clusterId: initialId, recovery } = await initializeWithSeal(empty, signal);
  const sent = await sendBackup({ empty, backup }, token, recovery, input);
  const server = input.isQuick === true ? await restart(initialId) : empty;
  const clusterId = await waitUntilActive(server, initialId, signal, {
    keyHint: keyHint(sent.archive),
    rootKeyId: sent.archive.rootKeyId ?? sent.archive.sealKeyId,
    maker: input.maker,
    plugins: sent.setup.plugins,
  });
  return {
    ...sent,
    server,
    open: { clusterId, keys: [key], token: await logInOnceUnsealed(server, key, signal) },
  };
}

/** How long a server that has called itself unsealed may still refuse requests as sealed. */
const SEALED_FOR_MS = 30_000;

/** Makes a root token. OpenBao 2.7 reports the restored cluster as active while it still reloads its keys. */
async function logInOnceUnsealed(server: Server, key: string, signal: AbortSignal): Promise<string> {
  const logIn = (): Promise<string> => makeRootToken(server.node, [key], signal);
  const unlessSealed = (error: unknown): undefined => {
    if (asFailure(error).code !== 'server-sealed' || server.log.cannotLoad) throw error;
  };
  return (await poll(server, SEALED_FOR_MS, signal, () => logIn().catch(unlessSealed))) ?? (await logIn());
}

/**
 * Loads a backup into a server with a Shamir seal. Without a migrated seal or unseal keys, the sandbox stays sealed.
 * @param migrated a failure is thrown once it is known that the backup itself is not damaged
 */
async function loadWithShamir(
  { empty, backup, restart }: Loading,
  migrated: MigratedSeal | Failure | undefined,
  input: SandboxInput,
): Promise<Loaded> {
  const { signal } = input;
  const { token } = await initialize(empty.node, 'shamir', signal);
  const initialId = await waitUntilActive(empty, undefined, signal);
  const added = migrated === undefined || migrated instanceof Failure ? Buffer.alloc(0) : migrated.entries;
  const sent = await sendBackup({ empty, backup }, token, added, input);
  if (migrated instanceof Failure) throw migrated;
  const given = migrated === undefined ? input.unsealKeys : { keys: [migrated.unsealKey], threshold: 1 };
  if (given === undefined) return { ...sent, server: empty };
  // A server keeps its number of shares in memory, and refuses those of the backup until it restarts.
  const server = await restart(initialId);
  const stored = migrated === undefined ? storedRootKeyIn(sent.setup.coreEntries) : undefined;
  if (migrated === undefined) requireKnownSeal(await server.node.health(signal), stored);
  const keys = await unsealWith(server.node, given, { stored, archive: sent.archive }, signal);
  const clusterId = await waitUntilActive(server, initialId, signal, {
    maker: input.maker,
    plugins: sent.setup.plugins,
  });
  return {
    ...sent,
    server,
    open: { clusterId, keys, token: await makeRootToken(server.node, keys, signal) },
  };
}

async function sendBackup(
  { empty, backup }: Omit<Loading, 'restart'>,
  token: string,
  added: Buffer,
  { seal, env, onStage, signal }: SandboxInput,
): Promise<Sent> {
  let sent: Sent | undefined;
  const tar = rewriteBackup(backup, added, (archive, setup) => {
    sent = { archive, setup, added };
    onStage('verified');
  });
  await sendSnapshot(empty.node, token, tar, signal);
  if (sent === undefined) throw new Failure('internal', 'the sandbox accepted a backup that was not verified');
  // The server has checked no signature, because it gets the backup rewritten and by force.
  if (seal?.type === 'static')
    requireSignedSums(sent.archive, { sealKeys: staticKeysOf(seal, env).map(({ bytes }) => bytes) });
  onStage('accepted');
  return sent;
}
