import { once } from 'node:events';
import { lstat, mkdtemp, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { Failure, messageOf } from '../base/failure.ts';
import { flag, words } from '../base/words.ts';

/** Begins the name of each work folder. */
const PREFIX = 'copy-';
const NAME = /^copy-[A-Za-z0-9]{6}$/;
/** The run that uses a folder listens on this socket. Unlike a process ID, that also works across containers. */
const OWNER_SOCKET = 'owner.sock';
/**
 * File with the host name of the run that uses a folder. A socket cannot be probed from another host on a shared
 * volume.
 */
const HOST_FILE = 'owner.host';
/** Bytes that Linux allows for the path of a Unix socket. */
const MAX_SOCKET_PATH = 107;

/** A path that is valid until it is disposed. */
export interface TemporaryPath extends AsyncDisposable {
  readonly path: string;
}

/** The path of a Unix socket in a folder. If that is too long, it goes through a file descriptor of this process. */
export async function socketIn(folder: string, name: string): Promise<TemporaryPath> {
  const handle = await open(folder);
  const direct = join(folder, name);
  const fits = Buffer.byteLength(direct) <= MAX_SOCKET_PATH;
  return {
    path: fits ? direct : `/proc/${process.pid}/fd/${handle.fd}/${name}`,
    [Symbol.asyncDispose]: () => handle.close(),
  };
}

/**
 * Creates a private folder for a sandbox. Disposing deletes it.
 * @throws {Failure} `config` if `parent` does not allow that
 */
export async function createWorkFolder(parent: string): Promise<TemporaryPath> {
  await using resources = new AsyncDisposableStack();
  try {
    const path = await mkdtemp(resolve(parent, PREFIX));
    resources.defer(() => rm(path, { recursive: true, force: true }));
    const socket = resources.use(await socketIn(path, OWNER_SOCKET));
    const listener = createServer((client) => client.destroy()).listen(socket.path);
    await once(listener, 'listening');
    resources.use(listener);
    // Written last: a folder without it is not swept.
    await writeFile(join(path, HOST_FILE), hostname());
    const kept = resources.move();
    return { path, [Symbol.asyncDispose]: () => kept.disposeAsync() };
  } catch (error) {
    throw new Failure('config', words`${flag('work-dir')}: ${messageOf(error)}`, {
      cause: error,
      hint: 'Name a writable folder on a file system that supports Unix sockets.',
    });
  }
}

/**
 * Deletes the folders that killed runs of this user left on this host. Anything doubtful stays, and errors are ignored.
 */
export async function sweepWorkFolders(parent: string): Promise<void> {
  const names = await readdir(parent).catch(() => []);
  for (const name of names.filter((each) => NAME.test(each))) {
    const path = resolve(parent, name);
    try {
      if (await isAbandoned(path)) await rm(path, { recursive: true, force: true });
    } catch {
      // Another run may be sweeping too.
    }
  }
}

async function isAbandoned(folder: string): Promise<boolean> {
  const stats = await lstat(folder);
  if (!stats.isDirectory() || stats.uid !== process.getuid?.()) return false;
  if (!(await readdir(folder)).includes(HOST_FILE)) return false;
  if ((await readFile(join(folder, HOST_FILE), 'utf8')) !== hostname()) return false;
  await using socket = await socketIn(folder, OWNER_SOCKET);
  const client = connect(socket.path);
  try {
    await once(client, 'connect');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
  } finally {
    client.destroy();
  }
}
