import * as z from 'zod';
import type { RecoveredSecret, RecoveredVersion } from '../api/recovered.ts';
import { Failure } from '../base/failure.ts';
import type { OpenBaoNode } from '../openbao/node.ts';
import { openCopy } from '../sandbox/copy.ts';
import { requireDescribed, type Manifest } from '../snapshot/manifest.ts';
import type { ObjectStore } from '../stores/store.ts';
import type { CommandInput } from './command.ts';
import { copySettings } from './copy-settings.ts';

/** A copy of a cluster that can be read. */
export interface OpenedCopy {
  readonly node: Pick<OpenBaoNode, 'request'>;
  readonly token: string;
  readonly signal: AbortSignal;
}

const mountsSchema = z.object({
  data: z.record(
    z.string(),
    z.object({ type: z.string(), options: z.record(z.string(), z.string()).nullish() }),
  ),
});

/** Secrets engines by their paths, as `sys/mounts` has them. */
export type Mounts = z.output<typeof mountsSchema>['data'];

/** The secrets engines of a namespace. */
export async function readMounts({ node, token, signal }: OpenedCopy, namespace: string): Promise<Mounts> {
  const answer = await node.request('GET', `${namespace}sys/mounts`, { token, signal });
  return mountsSchema.parse(answer).data;
}

/** Whether a secrets engine has secrets that can be read again. */
export function isKv({ type }: Mounts[string]): boolean {
  return type === 'kv' || type === 'generic';
}

/** Version of a KV engine. */
export function engineOf({ options }: Mounts[string]): 1 | 2 {
  return options?.version === '2' ? 2 : 1;
}

/** Where a secret is, or a folder of secrets. */
export interface KvPlace {
  readonly namespace: string;
  readonly mount: string;
  readonly engine: 1 | 2;
  /** What is behind the path of the engine. */
  readonly name: string;
}

/**
 * Finds a secret in a copy, with all versions that can still be read.
 * @param path as users write it for `bao kv get`, with the namespace before it if it is in one
 * @returns undefined if the copy has no such secret
 * @throws {Failure} `config` for a path that can never be one
 */
export async function findSecret(
  copy: OpenedCopy,
  path: string,
): Promise<Omit<RecoveredSecret, 'backup' | 'made'> | undefined> {
  const place = await findPlace(copy, path);
  if (place === undefined) return undefined;
  for (const name of new Set([place.name, place.name.replace(/^data\//, '')])) {
    const versions = await readVersions(copy, { ...place, name });
    const { namespace, mount, engine } = place;
    if (versions.length > 0) return { path: namespace + mount + name, namespace, mount, engine, versions };
    // The API path of an engine of version 2 has data/ in it. In version 1 that is part of the name.
    if (engine === 1) break;
  }
  await refuseFolder(copy, place, path);
  return undefined;
}

/** The engine of a path, also in a namespace. */
async function findPlace(copy: OpenedCopy, path: string): Promise<KvPlace | undefined> {
  const { node, token, signal } = copy;
  let namespace = '';
  for (;;) {
    const rest = path.slice(namespace.length);
    const mounts = await readMounts(copy, namespace);
    const mount = Object.keys(mounts).find((one) => rest.startsWith(one));
    const found = mount === undefined ? undefined : mounts[mount];
    if (mount !== undefined && found !== undefined) {
      if (isKv(found)) return { namespace, mount, engine: engineOf(found), name: rest.slice(mount.length) };
      throw new Failure('config', `${path}: ${namespace}${mount} is a secrets engine of type ${found.type}`, {
        hint: 'Only secrets in engines of type kv can be recovered.',
      });
    }
    const [first = '', ...others] = rest.split('/');
    const child =
      others.length > 0 &&
      (await node
        .request('GET', `${namespace}sys/namespaces/${first}`, { token, signal })
        .catch(() => undefined));
    signal.throwIfAborted();
    if (!child) return undefined;
    namespace += `${first}/`;
  }
}

const secretSchema = z.object({ data: z.record(z.string(), z.unknown()) });
/** What a KV engine of version 2 says of a secret. */
export const metadataSchema = z.object({
  data: z.object({
    current_version: z.int(),
    versions: z.record(
      z.string(),
      z.object({
        created_time: z.string(),
        deletion_time: z.string().default(''),
        destroyed: z.boolean().default(false),
      }),
    ),
  }),
});
const versionedSchema = z.object({ data: z.object({ data: z.record(z.string(), z.unknown()) }) });

async function readVersions(
  copy: OpenedCopy,
  { namespace, mount, engine, name }: KvPlace,
): Promise<RecoveredVersion[]> {
  const { node, token, signal } = copy;
  const base = namespace + mount;
  if (engine === 1) {
    const { data } = secretSchema.safeParse(await node.request('GET', base + name, { token, signal }));
    return data === undefined ? [] : [{ deleted: false, data: data.data }];
  }
  const known = metadataSchema.safeParse(
    await node.request('GET', `${base}metadata/${name}`, { token, signal }),
  ).data?.data.versions;
  const found: RecoveredVersion[] = [];
  for (const [number, { created_time: time, deletion_time: end, destroyed }] of Object.entries(known ?? {})) {
    if (destroyed) continue;
    const deleted = isPast(end);
    // This is a copy: nothing is undone in the cluster itself.
    const body = { versions: [Number(number)] };
    if (deleted) await node.request('POST', `${base}undelete/${name}`, { token, signal, body });
    const answer = await node.request('GET', `${base}data/${name}`, {
      token,
      signal,
      query: { version: number },
    });
    const { data } = versionedSchema.safeParse(answer);
    if (data !== undefined) found.push({ version: Number(number), time, deleted, data: data.data.data });
  }
  return found.toSorted((a, b) => (b.version ?? 0) - (a.version ?? 0));
}

/** Whether a version is deleted: some engines set the time when they write it. */
export function isPast(deletionTime: string): boolean {
  return deletionTime !== '' && Date.parse(deletionTime) <= Date.now();
}

const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });

/** Names below a path of an engine; those that end in a slash are folders. */
export async function listNames(
  { node, token, signal }: OpenedCopy,
  { namespace, mount, engine, name }: KvPlace,
): Promise<readonly string[]> {
  const path = `${namespace}${mount}${engine === 2 ? 'metadata/' : ''}${name}`;
  const answer = await node.request('LIST', path, { token, signal });
  return listSchema.safeParse(answer).data?.data.keys ?? [];
}

async function refuseFolder(copy: OpenedCopy, place: KvPlace, path: string): Promise<void> {
  const names = await listNames(copy, { ...place, name: place.name === '' ? '' : `${place.name}/` });
  if (names.length === 0) return;
  const shown = names.slice(0, 10).join(', ');
  throw new Failure('config', `${path}: is a folder, not a secret`, {
    hint: `Name one of its secrets: ${shown}${names.length > 10 ? ', …' : ''}.`,
  });
}

/** What a search needs of each backup. */
export interface SearchWork {
  readonly backups: AsyncIterable<Manifest>;
  /** Opens a copy of a backup, and closes it when `read` is done. */
  readonly withCopy: <T>(manifest: Manifest, read: (copy: OpenedCopy) => Promise<T>) => Promise<T>;
  readonly tell: (line: string) => void;
}

/**
 * Looks for a secret in backups, one after the other, and stops at the first that has it.
 * @throws {Failure} `object-missing` if none has it
 */
export async function searchSecret(work: SearchWork, path: string): Promise<RecoveredSecret> {
  const tried: Manifest[] = [];
  for await (const manifest of work.backups) {
    work.tell(`looking into ${manifest.key}`);
    const found = await work.withCopy(manifest, (copy) => findSecret(copy, path));
    if (found !== undefined) {
      return { ...found, backup: manifest.key, made: manifest.started.toISOString() };
    }
    work.tell(`${path} is not in it`);
    tried.push(manifest);
  }
  const keys = tried.map(({ key }) => key).join(', ');
  const [oldest] = tried.toReversed();
  throw new Failure('object-missing', `${path}: is not in ${keys}`, {
    hint:
      'Check the path: it is written as for bao kv get. If the secret was deleted earlier, look into older backups with ' +
      `--before=${oldest?.started.toISOString() ?? 'TIME'}`,
  });
}

/** Opens the copy of a backup for as long as it is read. */
export function copiesOf(
  { settings, env, signal }: Pick<CommandInput, 'settings' | 'env' | 'signal'>,
  store: ObjectStore,
): SearchWork['withCopy'] {
  return async (manifest, read) => {
    const given = copySettings(settings, env, manifest);
    if (given.seal === undefined) throw sealed(manifest);
    const copy = await openCopy({
      ...given,
      chunks: async () => (await store.read(manifest.key, signal)).chunks,
      reached: () => undefined,
      signal,
    });
    try {
      requireDescribed(manifest, copy.archive);
      if (copy.open === undefined) throw sealed(manifest);
      return await read({ node: copy.node, token: copy.open.token, signal });
    } finally {
      await copy.close();
    }
  };
}

function sealed({ key, seal }: Manifest): Failure {
  const isShamir = seal.type === 'shamir';
  return new Failure(
    'config',
    isShamir
      ? `${key}: is of a cluster with a Shamir seal, which only people with its unseal keys can open`
      : `${key}: needs the ${seal.type} seal of the cluster, and --seal-file is missing`,
    {
      hint: isShamir
        ? 'Restore it into an empty server, unseal that with these keys, and read the secret there.'
        : 'Give the configuration of the servers in JSON, with the stanza seal.',
    },
  );
}
