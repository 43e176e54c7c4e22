import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { allowedDataMs } from '../api/data-time.ts';
import { programName } from '../api/product.ts';
import { WRONG_KEYS } from '../api/unseal-keys.ts';
import { asFailure, Failure, messageOf } from '../base/failure.ts';
import { firstNames } from '../base/first-names.ts';
import { sleep } from '../base/time.ts';
import { formatDuration } from '../base/units.ts';
import { byPlace, field, flag, sentences, type Words, words } from '../base/words.ts';
import { OpenBaoNode, type ServerHealth } from '../openbao/node.ts';
import { ServerFailure } from '../openbao/refusal.ts';
import { type Confine, NOT_EXECUTED } from './launchers.ts';
import { killGroup, watchGroup } from './process-group.ts';
import { serverConfiguration, unnamedFile } from './server-configuration.ts';
import { MAX_ERROR_LENGTH, ServerLog } from './server-log.ts';
import { UNLOADABLE } from './unloadable.ts';
import { socketIn } from './work-folder.ts';
import { ANY_KEY_HINT, otherKeyBytes } from './wrong-key.ts';

/** A temporary OpenBao or Vault server. */
export interface ServerInput {
  /** Its binary. */
  readonly program: string;
  /** Absolute path of a private folder for its data. */
  readonly folder: string;
  /** The size of its data, with which its time limits grow. */
  readonly bytes?: number | undefined;
  /** The stanzas of its seal; empty for a Shamir seal. */
  readonly stanzas: object;
  /** Environment variables for its seal. */
  readonly env: Readonly<Record<string, string>>;
  readonly confine: Confine;
  /** Starts it in recovery mode, in which it only gives access to its storage. */
  readonly isRecovery?: boolean;
  /** Whether {@link Server.restored} resolves. */
  readonly isQuick?: boolean | undefined;
  readonly signal: AbortSignal;
}

/** A server that runs as a child process and ends with this one. */
export interface Server extends AsyncDisposable, Pick<ServerInput, 'bytes'> {
  readonly pid?: number | undefined;
  readonly node: OpenBaoNode;
  /** The last errors in its log. */
  readonly errors: () => string;
  readonly log: Readonly<Pick<ServerLog, 'cannotLoad' | 'isLoadingLeases' | 'deletedGroups'>>;
  readonly hasEnded: () => boolean;
  /** Resolves when it has logged that a snapshot is on its disk, five seconds before it opens that data. */
  readonly restored: Promise<void>;
}

const POLL_INTERVAL_MS = 20;
/** Milliseconds that a server may need until it responds. */
const START_TIMEOUT_MS = 60_000;
/** Milliseconds that a request may take. The first ones of a server wait for its election. */
const REQUEST_TIMEOUT_MS = 60_000;
/** Milliseconds that OpenBao may need to open the data that it took. */
const UNSEAL_TIMEOUT_MS = 5 * 60_000;

/**
 * The variable that turns autopilot off. A single server needs no autopilot, and OpenBao before 2.5.4 crashes if a
 * restore stops it during one of its rounds (openbao/openbao#3053). Both OpenBao and Vault read this variable.
 */
const WITHOUT_AUTOPILOT = { VAULT_RAFT_AUTOPILOT_DISABLE: 'true' };

/**
 * The variable that makes a server store its list of free pages. Without that list, a server that restarts reads its
 * whole database, page by page, to find them.
 */
const WITH_FREE_LIST = { VAULT_RAFT_FREELIST_SYNC: 'true' };

/** What Raft logs when a snapshot has replaced the database. */
const RESTORED = /\[INFO\] +storage\.raft: restored user snapshot/;

/** Starts a server that only this user can reach, and waits until it responds. */
export async function startServer(input: ServerInput): Promise<Server> {
  const { program, isRecovery, signal } = input;
  const server = await spawnServer(input);
  const path = isRecovery ? 'sys/generate-recovery-token/attempt' : 'sys/seal-status';
  const responds = () => server.node.request('GET', path, { signal }).catch(() => undefined);
  if ((await poll(server, START_TIMEOUT_MS, signal, responds).catch(() => undefined)) !== undefined) return server;
  const limit = formatDuration(START_TIMEOUT_MS + allowedDataMs(input.bytes));
  const problem = server.hasEnded() ? 'did not start' : `did not respond within ${limit}`;
  await server[Symbol.asyncDispose]();
  signal.throwIfAborted();
  throw serverFailure(server, problem, hintAfterFailedStart(program, server.errors()));
}

function hintAfterFailedStart(program: string, errors: string): string {
  if (!NOT_EXECUTED.test(errors)) return 'Check that its version fits the backup, and the settings of the seal.';
  // The kernel refuses a program with a file capability that the process may never have.
  if (errors.includes('Operation not permitted')) {
    return (
      `Allow the capability IPC_LOCK, which ${program} asks for if it is from a package of Vault: ` +
      'CapabilityBoundingSet=CAP_IPC_LOCK in a systemd unit, or --cap-add=IPC_LOCK for a container.'
    );
  }
  return `Check that ${program} exists, is executable, and is not on a volume mounted with noexec.`;
}

async function spawnServer({
  program,
  folder,
  env,
  confine,
  stanzas,
  isRecovery,
  isQuick,
  bytes,
}: ServerInput): Promise<Server> {
  const data = join(folder, 'data');
  const temporary = join(folder, 'tmp');
  await Promise.all([data, temporary].map((path) => mkdir(path, { recursive: true })));
  await using resources = new AsyncDisposableStack();
  const socket = resources.use(await socketIn(folder, 'api.sock'));
  const file = resources.use(await unnamedFile(folder, await serverConfiguration(data, socket.path, stanzas)));
  const mode = isRecovery ? ['-recovery'] : [];
  const [command, args] = confine(program, 'server', '-config=/proc/self/fd/3', ...mode);
  // It runs in our working directory, so that relative paths mean what they do for the user.
  const child = spawn(command, args, {
    // Not the variables of this program: they have the credentials of the store.
    env: { PATH: process.env.PATH, HOME: folder, TMPDIR: temporary, ...WITHOUT_AUTOPILOT, ...WITH_FREE_LIST, ...env },
    stdio: ['ignore', 'pipe', 'pipe', file.fd],
    // A process group of its own, so that its plugins end with it.
    detached: true,
  });
  const log = new ServerLog();
  let lastLine = '';
  for (const stream of [child.stdout, child.stderr]) log.read(stream as Readable);
  const restored = Promise.withResolvers<undefined>();
  createInterface(child.stderr as Readable).on('line', (line) => {
    lastLine = line.trim() || lastLine;
    if (isQuick === true && RESTORED.test(line)) restored.resolve(undefined);
  });
  const ended = once(child, 'close').catch((error: unknown) => log.add(messageOf(error)));
  const node = new OpenBaoNode({ timeout: REQUEST_TIMEOUT_MS, socketPath: socket.path }, 'http://localhost');
  const stopWatching = watchGroup(child.pid);
  resources.defer(async () => {
    node.close();
    stopWatching();
    killGroup(child.pid);
    await ended;
  });
  const kept = resources.move();
  return {
    pid: child.pid,
    bytes,
    node,
    // A program that cannot be run, and its launcher, print their error in another form than the log has.
    errors: () => log.errors || (child.exitCode === null ? '' : lastLine.slice(0, MAX_ERROR_LENGTH)),
    log,
    hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    restored: restored.promise,
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/**
 * Calls `find` until it returns something. Undefined if the server ends, or the timeout expires, first.
 * @param milliseconds the timeout for a server with little data
 */
export async function poll<T>(
  { hasEnded, bytes }: Server,
  milliseconds: number,
  signal: AbortSignal,
  find: () => Promise<T | undefined>,
): Promise<T | undefined> {
  const deadline = performance.now() + milliseconds + allowedDataMs(bytes);
  while (!hasEnded() && performance.now() < deadline) {
    const found = await find();
    if (found !== undefined) return found;
    await sleep(POLL_INTERVAL_MS, signal);
  }
  return undefined;
}

/** What OpenBao logs when the seal does not open the data that was restored, or that it finds at its start. */
const WITHOUT_KEY = /restore failed to get stored keys|failed to unseal core|error unsealing core/;

/** How the system reports a full disk. */
export const NO_SPACE = /no space left|disk quota exceeded/i;

/** What a static seal logs if its key has the right ID and other bytes. For an unknown ID it tries no key. */
const WRONG_KEY_BYTES = /decrypt keys from storage[^;]*message authentication failed/;

/** The setting that chooses the program of a sandbox. */
export const PROGRAM_SETTING = byPlace({
  kubernetes: field('spec.backup.rehearsal.image'),
  machine: flag('server-binary'),
});

/** Details of the backup, for error messages. */
export interface BackupHints {
  /** Advice for the case that the seal cannot decrypt the data. */
  readonly keyHint?: string | undefined;
  /** ID of the static seal key that encrypts its root key. */
  readonly rootKeyId?: string | undefined;
  /** Product and version that made it. */
  readonly maker?: string | undefined;
  /** Names of its external plugins. */
  readonly plugins?: readonly string[];
}

/**
 * Waits until a server is unsealed and active.
 * @param before id of the cluster whose data it is replacing
 * @returns the id of the cluster whose data it has
 * @throws {Failure} `rehearsal-failed`
 */
export async function waitUntilActive(
  server: Server,
  before: string | undefined,
  signal: AbortSignal,
  hints: BackupHints = {},
): Promise<string> {
  const id = await poll(server, UNSEAL_TIMEOUT_MS, signal, async () => {
    const health = await server.node.health(signal).catch(() => undefined);
    requireProgress(server, health, hints);
    if (health === undefined || health.sealed || health.standby) return undefined;
    return health.clusterId === before ? undefined : health.clusterId;
  });
  if (id !== undefined) return id;
  throw serverFailure(server, server.hasEnded() ? HAS_ENDED : 'did not become active', RESOURCES_HINT);
}

/** Fails early if the log shows that waiting will not help. */
function requireProgress(server: Server, health: ServerHealth | undefined, hints: BackupHints): void {
  const errors = server.errors();
  if (NO_SPACE.test(errors)) throw serverFailure(server, 'cannot write', RESOURCES_HINT);
  if (WITHOUT_KEY.test(errors)) throw stayedSealed(server, hints);
  if (health !== undefined && server.log.cannotLoad) throw unloadable(server, health, hints);
}

/** What OpenBao 2.7 logs about an entry that Vault has written into the plugin catalog. It does not name the entry. */
const UNREADABLE_PLUGIN = /failed to decode plugin entry/;
/** The most plugins that a message names. */
const MAX_PLUGINS = 10;

/** The failure of a server that has unsealed a backup, and does not get through its data. */
export function unloadable(
  server: Pick<Server, 'errors'>,
  { product, version }: ServerHealth,
  { maker, plugins = [] }: BackupHints,
): Failure {
  const program = programName(product, version);
  const warning = 'Servers that still have this data may not start again: keep them running.';
  const hint =
    program === maker
      ? sentences(
          `The sandbox ran ${program}, which made the backup, so the data is the likely cause.`,
          warning,
          words`Another version may open it: set ${PROGRAM_SETTING}.`,
        )
      : sentences(
          `The sandbox ran ${program}.`,
          words`Use ${maker ?? 'the version'}, which made the backup: set ${PROGRAM_SETTING}.`,
          warning,
        );
  const isOfCatalog = plugins.length > 0 && UNREADABLE_PLUGIN.test(server.errors());
  const until = isOfCatalog ? ` until you deregister the plugins ${firstNames(plugins, MAX_PLUGINS)}` : '';
  return serverFailure(server, `cannot load the data${until}`, hint).with({ reason: UNLOADABLE });
}

/**
 * Waits until an active server has loaded its leases.
 * @returns false if it is still at that after the timeout
 * @throws {Failure} `rehearsal-failed` if it has given up
 */
export async function waitForLeases(server: Server, signal: AbortSignal): Promise<boolean> {
  const { log } = server;
  await poll(server, UNSEAL_TIMEOUT_MS, signal, () =>
    Promise.resolve(log.cannotLoad || !log.isLoadingLeases || undefined),
  );
  if (log.cannotLoad || server.hasEnded()) throw serverFailure(server, HAS_ENDED, RESOURCES_HINT);
  return !log.isLoadingLeases;
}

/** The failure of a server whose seal does not open the data. */
function stayedSealed(server: Server, { keyHint, rootKeyId }: BackupHints): Failure {
  return rootKeyId !== undefined && WRONG_KEY_BYTES.test(server.errors())
    ? otherKeyBytes(rootKeyId)
    : serverFailure(server, 'stayed sealed', keyHint ?? ANY_KEY_HINT).with({ reason: WRONG_KEYS });
}

/**
 * Waits until a server has stored the snapshot that it has accepted, and so may be started again. Its log shows that
 * first, if it has one. Otherwise it seals itself, or reports another cluster.
 * @param before id of the cluster whose data it is replacing
 * @throws {Failure} `rehearsal-failed`
 */
export async function waitUntilStored(server: Server, before: string, signal: AbortSignal): Promise<void> {
  const done = new AbortController();
  const stop = AbortSignal.any([signal, done.signal]);
  const replaced = poll(server, UNSEAL_TIMEOUT_MS, stop, async () => {
    const health = await server.node.health(stop).catch(() => undefined);
    return health?.sealed === true || (health?.clusterId ?? before) !== before || undefined;
  });
  const isStored = await Promise.race([replaced, server.restored.then(() => true)]).finally(() => done.abort());
  if (isStored === undefined || NOT_STORED.test(server.errors()))
    throw serverFailure(server, 'did not apply the backup', RESOURCES_HINT);
}

/** What a server logs if it could not store a snapshot. It seals itself then too, so only the log shows the failure. */
const NOT_STORED = /error while restoring raft snapshot/;

const RESOURCES_HINT = 'Check that it has enough memory and disk space, and that its version fits the backup.';

const HAS_ENDED = 'has ended';

/** Milliseconds after a broken connection in which the end of its server is noticed. */
const END_DELAY_MS = 200;

/**
 * For `catch`: adds the log of a server to the error of a request to it, which says little more than "internal error".
 */
export function quoteLogOf(server: Server): (error: unknown) => Promise<never> {
  return async (error) => {
    const failure = asFailure(error);
    const isOwn = error instanceof ServerFailure && error.server === server.node.address;
    const isBroken = isOwn ? failure.code === 'server-unreachable' : isReset(error);
    if (isBroken) {
      await sleep(END_DELAY_MS);
      if (server.hasEnded()) throw serverFailure(server, HAS_ENDED, RESOURCES_HINT).with({ cause: error });
    }
    if (!(isOwn || isBroken || failure.code === 'restore-refused') || server.errors() === '') throw error;
    const message = words`${failure.words}; the sandbox logged: ${server.errors()}`;
    throw failure.with({ message, cause: error });
  };
}

/** Whether an error is that of a broken socket, with which an upload fails. */
function isReset(error: unknown): boolean {
  return ['ECONNRESET', 'EPIPE'].includes(String((error as NodeJS.ErrnoException | undefined)?.code));
}

function serverFailure({ errors }: Pick<Server, 'errors'>, problem: string, hint: Words): Failure {
  return new Failure('rehearsal-failed', `the sandbox ${problem}: ${errors() || 'it logged no error'}`, {
    hint,
  });
}
