import { createHash } from 'node:crypto';
import { readArchive } from '../openbao/archive.ts';
import { clusterIdIn } from '../openbao/first-data.ts';
import { secretsIn } from '../openbao/kv.ts';
import { folderOf, mountsIn } from '../openbao/mounts.ts';
import { namespacesIn } from '../openbao/namespaces.ts';
import { privateKeysIn } from '../openbao/private-keys.ts';
import { rootKeyIn, type SealKey } from '../openbao/seal.ts';
import { below, type Entries } from '../openbao/storage.ts';
import type { Bucket } from '../store/bucket.ts';

/** What the model knows of a snapshot that a server has handed out. */
export interface Snapshot {
  /** When it was taken, in milliseconds since the epoch by the true clock. */
  readonly taken: number;
  readonly isOfProduction: boolean;
  /** Whether production had lost its data, and ran empty. */
  readonly isOfEmptySuccessor: boolean;
  readonly secrets: ReadonlySet<string>;
  /** The start of the UUID of each secrets engine, as reports name it, by its path without the slash. */
  readonly engines: ReadonlyMap<string, string>;
  /** The names of the private keys in its transit, PKI and SSH engines. */
  readonly privateKeys: ReadonlySet<string>;
  /** Its engines with secrets, its auth methods and namespaces with user data, and its private keys, by their IDs. */
  readonly ids: ReadonlySet<string>;
  readonly clusterId: string;
  /** The number of all its storage keys. */
  readonly entries: number;
  /** The seal key that its data needs. */
  readonly sealKey: SealKey;
  /** The origin that its backup was made with. */
  readonly origin: string | undefined;
}

/** A snapshot in a bucket, with its manifest beside it. */
export interface Backup {
  readonly key: string;
  readonly snapshot: Snapshot;
}

const digestOf = (archive: Buffer): string => createHash('sha256').update(archive).digest('base64');

function idsIn(entries: Entries): Set<string> {
  const used = new Set([...secretsIn(entries)].map((secret) => secret.replace(/\/.*/, '/')));
  const engines = mountsIn(entries, 'mounts').filter(({ path }) => used.has(path));
  const methods = mountsIn(entries, 'auth').filter((mount) => below(entries, folderOf('auth', mount)).length > 0);
  return new Set([
    ...engines.map(({ uuid }) => `the engine ${uuid}`),
    ...methods.map(({ uuid }) => `the auth method ${uuid}`),
    ...namespacesIn(entries, true).map((uuid) => `the namespace ${uuid}`),
    ...[...privateKeysIn(entries)].map((name) => `the key ${name}`),
  ]);
}

/** Knows every snapshot by its bytes, so no name, manifest or mark can mislead it. */
export class Snapshots {
  readonly #byDigest = new Map<string, Snapshot>();
  readonly #digests = new WeakMap<Buffer, string>();

  /** Records a snapshot that a server hands out. */
  add(
    archive: Buffer,
    facts: Omit<Snapshot, 'secrets' | 'engines' | 'privateKeys' | 'ids' | 'clusterId' | 'entries' | 'sealKey'>,
  ): void {
    const entries = readArchive(archive)?.entries ?? new Map();
    this.#byDigest.set(digestOf(archive), {
      ...facts,
      secrets: secretsIn(entries),
      engines: new Map(mountsIn(entries, 'mounts').map(({ path, uuid }) => [path.slice(0, -1), uuid.slice(0, 8)])),
      privateKeys: privateKeysIn(entries),
      ids: idsIn(entries),
      entries: entries.size,
      clusterId: clusterIdIn(entries),
      sealKey: rootKeyIn(entries),
    });
  }

  /** The snapshot that an object is; undefined for any other object, and for a damaged snapshot. */
  in(body: Buffer | undefined): Snapshot | undefined {
    if (body === undefined) return undefined;
    const digest = this.#digests.get(body) ?? digestOf(body);
    this.#digests.set(body, digest);
    return this.#byDigest.get(digest);
  }

  /** The backups below a prefix that could be restored, in order of their keys. */
  backupsIn(bucket: Bucket | undefined, prefix = ''): Backup[] {
    return (bucket?.objects(prefix) ?? []).flatMap(({ key, body }) => {
      const snapshot = bucket?.get(`${key}.json`) && this.in(body);
      return snapshot ? [{ key, snapshot }] : [];
    });
  }
}
