import * as z from 'zod';
import { cliOf } from '../../api/product.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { Failure } from '../../base/failure.ts';
import { BAO } from '../../printed/bao.ts';
import { requestServer } from './requests.ts';
import type { LiveServer } from './server.ts';

/** A capability in a policy. */
export type Capability = 'read' | 'list' | 'create' | 'update';

/** Paths in one request. OpenBao accepts 1,000 strings in a body by default. */
const BATCH = 250;

/** What the user's token may do. Paths are API paths from the root namespace. */
export interface Permissions {
  readonly allow: (capability: Capability, path: string) => Promise<boolean>;
  /** Like `allow` for many paths, with few requests. */
  readonly readAll: (paths: readonly string[]) => Promise<(capability: Capability, path: string) => boolean>;
  /**
   * @param shown the path as the user wrote it
   * @throws {Failure} `server-forbidden` unless the token may read the path
   */
  readonly requireRead: (path: string, shown: string) => Promise<void>;
}

/** The live server, and what the user's token may do there. */
export interface LiveSession {
  readonly live: LiveServer;
  readonly permissions: Permissions;
}

/** For `catch`: turns a 403 into undefined. */
export function ignoreForbidden(error: unknown): undefined {
  if (error instanceof Failure && error.code === 'server-forbidden') return undefined;
  throw error;
}

const tokenSchema = z.object({ namespace_path: z.string().default('') });
const capabilitiesSchema = z.object({ capabilities: z.array(z.string()) });
const byPathSchema = z.record(z.string(), z.array(z.string()));

function grants(capabilities: readonly string[] | undefined, wanted: Capability): boolean {
  return capabilities?.some((one) => one === wanted || one === 'root') === true;
}

/**
 * Checks the user's token, and returns its permissions.
 * @throws {Failure} `server-forbidden` for a token that is not valid
 */
export async function readPermissions(live: LiveServer): Promise<Permissions> {
  const self = await requestServer(live, 'GET', 'auth/token/lookup-self').catch(ignoreForbidden);
  // The policy `default` allows capabilities-self only in the token's own namespace.
  const home = tokenSchema.safeParse(self).data?.namespace_path ?? live.namespace;
  const ask = async (paths: readonly string[]): Promise<unknown> => {
    const options = { body: { paths }, needsData: true };
    const response = await requestServer(live, 'POST', `${home}sys/capabilities-self`, options).catch(ignoreForbidden);
    if (response !== undefined) return response;
    throw new Failure('server-forbidden', 'OpenBao does not accept your token', {
      hint: `Run ${BAO.logIn({ program: cliOf(live.product) })}, or set BAO_TOKEN. The token needs the policy default.`,
    });
  };
  const capabilitiesAt = async (path: string): Promise<readonly string[]> =>
    capabilitiesSchema.parse(await ask([path])).capabilities;
  await capabilitiesAt('sys/capabilities-self');

  const allow: Permissions['allow'] = async (capability, path) =>
    path.startsWith(home) && grants(await capabilitiesAt(path.slice(home.length)), capability);
  // capabilities-self trims spaces, and would respond for another secret.
  const mayRead = async (path: string): Promise<boolean> =>
    path.endsWith(' ')
      ? ((await requestServer(live, 'GET', path).then(() => true, ignoreForbidden)) ?? false)
      : allow('read', path);
  const requireRead: Permissions['requireRead'] = async (path, shown) => {
    if (await mayRead(path)) return;
    throw new Failure('server-forbidden', `${shown}: your token may not read it`, {
      hint: path.startsWith(home)
        ? `Its policy needs: path ${JSON.stringify(path.slice(home.length))} { capabilities = ["read"] }`
        : `The token is of the namespace ${home}: set BAO_NAMESPACE, or write the namespace before the path.`,
    });
  };
  const readAll: Permissions['readAll'] = async (paths) => {
    const own = [...new Set(paths)].filter((path) => path.startsWith(home));
    const plain = own.filter((path) => !path.endsWith(' ')).map((path) => path.slice(home.length));
    const found = new Map<string, readonly string[]>();
    await forEachConcurrently(
      Map.groupBy(plain, (_path, index) => Math.floor(index / BATCH)).values(),
      async (batch) => {
        const data = byPathSchema.parse(await ask(batch));
        for (const path of batch) found.set(home + path, data[path] ?? []);
      },
    );
    // Only the write itself shows whether it is permitted there.
    for (const path of own.filter((each) => each.endsWith(' ')))
      found.set(path, (await mayRead(path)) ? ['read', 'create', 'update'] : []);
    return (capability, path) => grants(found.get(path), capability);
  };
  return { allow, readAll, requireRead };
}

/** The live server of a recovery. */
export interface RecoveringUser extends LiveSession {
  /** Whether the user has the keys of the backups, so that with `--to` the token needs no right to the original. */
  readonly hasKeys?: boolean;
}
