import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import type { LiveServer } from './session.ts';

/** What the user's token may do. Paths are API paths from the root namespace. */
export interface Permissions {
  readonly allow: (capability: 'read' | 'list' | 'create', path: string) => Promise<boolean>;
  /**
   * @param shown the path as the user wrote it
   * @throws {Failure} `server-forbidden` unless the token may read the path
   */
  readonly requireRead: (path: string, shown: string) => Promise<void>;
}

/** For `catch`: turns a 403 into undefined. */
export function ignoreForbidden(error: unknown): undefined {
  if (error instanceof Failure && error.code === 'server-forbidden') return undefined;
  throw error;
}

const tokenSchema = z.object({ data: z.object({ namespace_path: z.string().default('') }) });
const capabilitiesSchema = z.object({ data: z.object({ capabilities: z.array(z.string()) }) });

/**
 * Checks the user's token, and returns its permissions.
 * @throws {Failure} `server-forbidden` for a token that is not valid
 */
export async function readPermissions(live: LiveServer): Promise<Permissions> {
  const { node, token, signal } = live;
  const self = await node.request('GET', 'auth/token/lookup-self', { token, signal }).catch(ignoreForbidden);
  // The policy `default` allows capabilities-self only in the token's own namespace.
  const home = tokenSchema.safeParse(self).data?.data.namespace_path ?? live.namespace;
  const capabilitiesAt = async (path: string): Promise<readonly string[]> => {
    const body = { paths: [path] };
    const response = await node
      .request('POST', `${home}sys/capabilities-self`, { token, body, signal })
      .catch(ignoreForbidden);
    if (response !== undefined) return capabilitiesSchema.parse(response).data.capabilities;
    throw new Failure('server-forbidden', 'OpenBao does not accept your token', {
      hint: 'Run bao login, or set BAO_TOKEN. The token needs the policy default.',
    });
  };
  await capabilitiesAt('sys/capabilities-self');

  const allow: Permissions['allow'] = async (capability, path) =>
    path.startsWith(home) &&
    (await capabilitiesAt(path.slice(home.length))).some((one) => one === capability || one === 'root');
  // capabilities-self trims spaces, and would respond for another secret.
  const mayRead = async (path: string): Promise<boolean> =>
    path.endsWith(' ')
      ? ((await node.request('GET', path, { token, signal }).then(() => true, ignoreForbidden)) ?? false)
      : allow('read', path);
  const requireRead: Permissions['requireRead'] = async (path, shown) => {
    if (await mayRead(path)) return;
    throw new Failure('server-forbidden', `${shown}: your token may not read it`, {
      hint: path.startsWith(home)
        ? `Its policy needs: path ${JSON.stringify(path.slice(home.length))} { capabilities = ["read"] }`
        : `The token is of the namespace ${home}: set BAO_NAMESPACE, or write the namespace before the path.`,
    });
  };
  return { allow, requireRead };
}
