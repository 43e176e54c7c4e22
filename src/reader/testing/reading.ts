/** Reads snapshots in tests, through the interface that the commands use. */
import { inspect } from 'node:util';
import { engineOf, isKv } from '../../api/kv-engine.ts';
import type { SecretLocation } from '../../api/recovered.ts';
import type { OpenedBackup, ReadScope } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { type ReadBackup, readBackup, type SnapshotToRead } from '../read-backup.ts';
import type { Storage } from './storage.ts';

/** When the backups of tests were made, unless they say otherwise. */
export const BACKUP_TIME = new Date('2026-06-01T00:00:00Z');
/** The scope that has all. */
export const EVERYTHING: ReadScope = { kind: 'everything' };
/** Is part of every value that no failure may show. */
export const CONFIDENTIAL = 'hush-hush';

/** Lends the chunks in one buffer, and overwrites that after each, as the stores do. */
export function lent(chunks: readonly Buffer[]): SnapshotToRead['chunks'] {
  const memory = Buffer.alloc(Math.max(0, ...chunks.map(({ length }) => length)));
  async function* lend(): AsyncGenerator<Buffer> {
    for (const chunk of chunks) {
      yield await Promise.resolve(memory.subarray(0, chunk.copy(memory)));
      memory.fill(0xaa, 0, chunk.length);
    }
  }
  return () => Promise.resolve(lend());
}

/** A snapshot of a storage, with its seal key. */
export function inputOf(storage: Storage, changes: Partial<SnapshotToRead> = {}): SnapshotToRead {
  const chunks = changes.chunks ?? lent([storage.snapshot()]);
  return { key: 'a.snap', keys: { sealKeys: [storage.sealKey] }, time: BACKUP_TIME, ...changes, chunks };
}

/** Makes a snapshot of a storage, and opens it. */
export async function opened(storage: Storage, scope: ReadScope = EVERYTHING): Promise<ReadBackup['backup']> {
  return (await readBackup(inputOf(storage), scope)).backup;
}

/** A secret or folder in the root namespace, unless another is named. The engine at `plain/` is of version 1. */
export function at(mount: string, name: string, namespace = ''): SecretLocation {
  return { namespace, mount, name, engine: mount === 'plain/' ? 1 : 2 };
}

/** The result of a promise, or its {@link Failure}. A bug rejects: any other error, and the code `internal`. */
export async function outcomeOf<T>(promise: Promise<T>): Promise<T | Failure> {
  try {
    return await promise;
  } catch (error) {
    if (error instanceof Failure && error.code !== 'internal') return error;
    throw error;
  }
}

/** Throws if a failure, with all its fields and causes, shows a confidential value or a key of the storage. */
export function requireDiscreet(failure: Failure, { sealKey, rootKey }: Storage): void {
  const text = inspect(failure, { depth: 8 });
  const keys = [sealKey, rootKey].flatMap((key) => [key.toString('hex'), key.toString('base64'), inspect(key)]);
  if ([CONFIDENTIAL, ...keys].some((secret) => text.includes(secret)))
    throw new Error(`A failure shows a value or a key: ${text}`);
}

/** The values of a secret by the numbers of its versions, or under 0 in KV version 1. Destroyed ones are null. */
export type ValuesByVersion = Readonly<Record<string, unknown>>;

/**
 * Reads a secret as `recover` does, from the tables down.
 * @returns undefined if its namespace, its engine or it is not there
 */
export async function historyOf(
  backup: OpenedBackup,
  secret: SecretLocation,
  which: 'all' | 'latest' = 'all',
): Promise<ValuesByVersion | undefined> {
  if (!(await hasEngine(backup, secret))) return undefined;
  if (secret.engine === 1) return await backup.readPlain(secret).then((values) => values && { 0: values });
  const metadata = await backup.metadata(secret);
  if (metadata === undefined) return undefined;
  const history: Record<string, unknown> = {};
  for (const [number, state] of Object.entries(metadata.versions)) {
    if (which === 'all' || Number(number) === metadata.current_version)
      history[number] = state.destroyed ? null : await backup.readVersion(secret, Number(number), state);
  }
  return history;
}

async function hasEngine(backup: OpenedBackup, { namespace, mount, engine }: SecretLocation): Promise<boolean> {
  if (!(await namespacesIn(backup)).includes(namespace)) return false;
  const entry = new Map(await backup.mounts(namespace, 'mounts')).get(mount);
  return entry !== undefined && isKv(entry) && engineOf(entry) === engine;
}

/** The paths of a namespace and of all open ones below it. */
export async function namespacesIn(backup: OpenedBackup, parent = ''): Promise<string[]> {
  const found = [parent];
  for (const name of await backup.namespaces(parent)) {
    if ((await backup.namespaceState(parent, name)) === 'open')
      found.push(...(await namespacesIn(backup, parent + name)));
  }
  return found;
}

/** All KV engines, as their top folders. */
export async function enginesIn(backup: OpenedBackup): Promise<SecretLocation[]> {
  const found: SecretLocation[] = [];
  for (const namespace of await namespacesIn(backup)) {
    for (const [mount, entry] of await backup.mounts(namespace, 'mounts'))
      if (isKv(entry)) found.push({ namespace, mount, engine: engineOf(entry), name: '' });
  }
  return found;
}

/** All secrets that are listed below some folders, or else in all engines. */
export async function secretsIn(backup: OpenedBackup, folders?: readonly SecretLocation[]): Promise<SecretLocation[]> {
  const found: SecretLocation[] = [];
  for (const folder of folders ?? (await enginesIn(backup))) {
    for (const { name } of await backup.list(folder)) {
      const below = { ...folder, name: folder.name + name };
      found.push(...(name.endsWith('/') ? await secretsIn(backup, [below]) : [below]));
    }
  }
  return found;
}

/** The path of a secret or folder from the root namespace. */
export function pathOf({ namespace, mount, name }: SecretLocation): string {
  return namespace + mount + name;
}
