import * as z from 'zod';
import { engineOf } from '../../api/kv-engine.ts';
import type { SecretLocation } from '../../api/recovered.ts';
import type { TableName } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { folderNames } from '../../base/paths.ts';
import type { KvPath } from '../common/paths.ts';
import { ignoreForbidden } from './permissions.ts';
import { requestServer } from './requests.ts';
import type { LiveServer, Place } from './server.ts';

const mountSchema = z.looseObject({
  type: z.string().optional(),
  accessor: z.string().optional(),
  uuid: z.string().optional(),
  options: z.record(z.string(), z.string()).nullish(),
});
const mountAtSchema = mountSchema.extend({ path: z.string() });
const tableSchema = z.record(z.string(), mountSchema);
const mountsSchema = z.object({ secret: tableSchema, auth: tableSchema.default({}) });

/** A secrets engine of the live server. The path and the type of an auth method begin with `auth/`. */
export type LiveEngine = z.output<typeof mountAtSchema>;

/** Reads the mounts that the token may use. A missing mount gives a 403 too. */
function readUiMounts(live: LiveServer, namespace: string, below = ''): Promise<unknown> {
  return requestServer(live, 'GET', `${namespace}sys/internal/ui/mounts${below}`).catch(ignoreForbidden);
}

/** The engine that serves a path now. */
export async function engineAt(live: LiveServer, { namespace, mount, name }: KvPath): Promise<LiveEngine | undefined> {
  return mountAtSchema.safeParse(await readUiMounts(live, namespace, `/${mount}${name}`)).data;
}

/** The secrets engine or auth method that has exactly this path. */
export async function mountAt(live: LiveServer, { namespace, mount }: Place): Promise<LiveEngine | undefined> {
  return (await liveEngines(live, namespace))?.find(({ path }) => path === mount);
}

/**
 * The secrets engines and auth methods of a namespace that the token may use.
 * @returns undefined if it does not reach the namespace. Requests to one that is gone go to a secrets engine with its
 * name, if there is one.
 */
export async function liveEngines(live: LiveServer, namespace: string): Promise<LiveEngine[] | undefined> {
  const mounts = mountsSchema.safeParse(await readUiMounts(live, namespace)).data;
  return mounts && [...enginesIn(mounts.secret, 'mounts'), ...enginesIn(mounts.auth, 'auth')];
}

/** What a path means on the live server. */
export interface LivePath {
  /** With a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  /** Undefined if nothing is mounted there that the token may use. */
  readonly mount: LiveEngine | undefined;
  /** The path below the mount, or below the namespace if there is no mount. */
  readonly rest: string;
}

/**
 * Splits a path as the live server routes it.
 * @param path from the root namespace, without slashes at its ends. It lies in the user's namespace.
 */
export async function resolvePath(live: LiveServer, path: string): Promise<LivePath> {
  const below = folderNames(`${path}/`)
    .map((folder) => `${folder}/`)
    .filter((folder) => folder.length > live.namespace.length);
  let namespace = live.namespace;
  // A token may reach its own namespace, but not those above it.
  for (const candidate of [namespace, ...below]) {
    const engines = await liveEngines(live, candidate);
    if (engines === undefined) continue;
    namespace = candidate;
    const mount = engines.find((each) => `${path}/`.startsWith(candidate + each.path));
    if (mount !== undefined) return { namespace, mount, rest: path.slice((namespace + mount.path).length) };
  }
  return { namespace, mount: undefined, rest: path.slice(namespace.length) };
}

/** The paths from the root namespace of the secrets engines and auth methods in a namespace that the token may use. */
export async function usableMounts(live: LiveServer, namespace: string): Promise<Set<string>> {
  const mounts = await liveEngines(live, namespace).catch((error: unknown) => {
    if (!isOfClosed(error, namespace)) throw error;
    return undefined;
  });
  return new Set(mounts?.map(({ path }) => namespace + path));
}

/** Whether an error is that of a namespace that is deleted, sealed or locked, and so shows no mounts. */
function isOfClosed(error: unknown, namespace: string): boolean {
  return namespace !== '' && error instanceof Failure && ['server-sealed', 'server-failed'].includes(error.code);
}

/**
 * The location that the live server's policies apply to: an engine can have been upgraded, moved or replaced since the
 * backup. It is that of the backup if the token sees no such engine.
 */
export async function liveLocation(live: LiveServer, location: SecretLocation): Promise<KvPath> {
  const { namespace, mount, name } = location;
  try {
    const same = (await liveEngines(live, namespace))?.find(
      ({ uuid }) => uuid !== undefined && uuid === location.mountId,
    );
    if (same !== undefined) return { namespace, mount: same.path, engine: engineOf(same), name };
    const other = await engineAt(live, location);
    if (other === undefined) return location;
    return {
      namespace,
      mount: other.path,
      engine: engineOf(other),
      name: (mount + name).slice(other.path.length),
    };
  } catch (error) {
    if (isOfClosed(error, namespace)) return location;
    throw error;
  }
}

/**
 * The live server does not show a mount or its namespace. That is all that is said of the destination of `--to`. For
 * the place of the backup, `ways/offers.ts` finds the cause and the ways back.
 */
export class MissingPlace extends Failure {
  readonly place: Place;

  /**
   * @param path what is missing: the mount, or a namespace above it
   * @param lacks the API path that the token would have to update to enable the mount
   */
  constructor(place: Place, { path = place.namespace + place.mount, lacks }: MissingDetails = {}) {
    super(
      lacks === undefined ? 'config' : 'server-forbidden',
      `${path}: does not exist, or your token may not use it`,
      {
        hint:
          lacks === undefined
            ? 'Check the path and the policies of your token, or create it first.'
            : `To enable it, the token's policy needs: path ${JSON.stringify(lacks)} { capabilities = ["update"] }`,
      },
    );
    this.place = place;
  }
}

interface MissingDetails {
  readonly path?: string;
  readonly lacks?: string;
}

/** The API path at which a mount is enabled, and below which it is tuned. */
export function mountPath({ namespace, mount }: Place): string {
  return `${namespace}sys/mounts/${mount.slice(0, -1)}`;
}

/** Whether two mounts have the same path. */
export function isSameMount(one: Place, other: Place): boolean {
  return one.namespace === other.namespace && one.mount === other.mount;
}

/**
 * All secrets engines or all auth methods of a namespace, with the paths and types of {@link liveEngines}.
 * @returns undefined if the token may not read that table
 */
export async function allMounts(
  live: LiveServer,
  namespace: string,
  table: TableName,
): Promise<LiveEngine[] | undefined> {
  const reading = requestServer(live, 'GET', `${namespace}sys/${table}`);
  return reading.then((mounts) => enginesIn(tableSchema.parse(mounts ?? {}), table), ignoreForbidden);
}

function enginesIn(mounts: z.output<typeof tableSchema>, table: TableName): LiveEngine[] {
  return Object.entries(mounts).map(([path, mount]) =>
    table === 'auth' ? { ...mount, path: `auth/${path}`, type: `auth/${mount.type ?? ''}` } : { ...mount, path },
  );
}
