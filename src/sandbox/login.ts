/** Requests to an open sandbox, with its root token. */
import * as z from 'zod';
import { onceSetUp } from '../openbao/engine-setup.ts';
import type { OpenBaoNode, RequestOptions } from '../openbao/node.ts';

/** What a request to a sandbox takes. */
export interface SandboxLogin {
  readonly node: Pick<OpenBaoNode, 'request'>;
  readonly token: string;
  readonly signal: AbortSignal;
}

/**
 * The size limit of a response, which fits a folder of six million UUIDs. The sandbox is our own process, and KV
 * version 1 cannot list in pages.
 */
const MAX_BYTES = 256 * 2 ** 20;

/**
 * How long a request waits for an engine that sets up its storage. A backup from during the upgrade of a KV engine
 * makes the sandbox rewrite each of its secrets.
 */
const UPGRADE_LIMIT_MS = 10 * 60_000;

/** Sends a request to a sandbox. */
export function requestSandbox(
  { node, token, signal }: SandboxLogin,
  method: string,
  path: string,
  options: RequestOptions = {},
): Promise<unknown> {
  const request = (): Promise<unknown> =>
    node.request(method, path, { token, signal, maxBytes: MAX_BYTES, ...options });
  return onceSetUp(request, UPGRADE_LIMIT_MS, signal);
}

type Request = (method: string, path: string) => Promise<unknown>;

/** The folder of `sys/raw` that has the entries of a mount. */
export async function rawFolderOf(
  request: Request,
  mount: { readonly namespace: string; readonly table: string; readonly uuid: string | undefined },
): Promise<string> {
  const { namespace, table, uuid = '' } = mount;
  return `${await rawRootOf(request, namespace)}${table === 'auth' ? 'auth' : 'logical'}/${uuid}/`;
}

const namespaceSchema = z.object({ data: z.object({ uuid: z.string() }) });

/** The folder of `sys/raw` that has the entries of a namespace. */
export async function rawRootOf(request: Request, namespace: string): Promise<string> {
  if (namespace === '') return 'sys/raw/';
  const segments = namespace.split('/').slice(0, -1);
  const path = [...segments.slice(0, -1), 'sys/namespaces', ...segments.slice(-1)].join('/');
  return `sys/raw/namespaces/${namespaceSchema.parse(await request('GET', path)).data.uuid}/`;
}
