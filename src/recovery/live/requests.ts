/** The requests of a recovery to the live server. Their paths are API paths from the root namespace. */
import * as z from 'zod';
import { valuesSchema } from '../../api/recovered.ts';
import type { Values } from '../../archive/opened-backup.ts';
import { onceSetUp } from '../../openbao/engine-setup.ts';
import type { RequestOptions } from '../../openbao/node.ts';
import { keysIn } from '../common/paths.ts';
import type { LiveServer } from './server.ts';

const SETUP_LIMIT_MS = 30_000;
/**
 * The size limit of a response. OpenBao accepts requests of up to 32 MiB by default, and JSON escapes can make a value
 * longer.
 */
const MAX_BYTES = 64 * 2 ** 20;

const responseSchema = z.object({ data: valuesSchema });

/** The methods that a recovery uses. */
export type Method = 'GET' | 'LIST' | 'POST' | 'PATCH';

/**
 * Sends a request with the user's token, and waits for an engine that is still setting up its storage.
 * @returns the `data` of the response. For a read, that is undefined only after a 404.
 */
export async function requestServer(
  { node, token, signal }: LiveServer,
  method: Method,
  path: string,
  more: Pick<RequestOptions, 'body' | 'query' | 'readNotFound' | 'needsData'> = {},
): Promise<Values | undefined> {
  const needsData = method === 'GET' || method === 'LIST';
  const options = { token, signal, exact: true, maxBytes: MAX_BYTES, needsData, ...more };
  const response = await onceSetUp(() => node.request(method, path, options), SETUP_LIMIT_MS, signal);
  return responseSchema.safeParse(response).data?.data;
}

/**
 * All names in a folder. A policy's `pagination_limit` cuts a listing without saying so, so this asks for more until a
 * page has nothing new. A server without pages sends the same list again.
 */
export async function listAll(live: LiveServer, path: string): Promise<string[]> {
  const names = new Set<string>();
  for (let after: string | undefined; ;) {
    const data = await requestServer(live, 'LIST', path, after === undefined ? {} : { query: { after } });
    const page = keysIn({ data }).filter((name) => !names.has(name));
    if (page.length === 0) return [...names];
    for (const name of page) names.add(name);
    after = page.toSorted().at(-1);
  }
}

/** Whether a folder has no names. The first page of its listing shows that. */
export async function isEmptyFolder(live: LiveServer, path: string): Promise<boolean> {
  return keysIn({ data: await requestServer(live, 'LIST', path) }).length === 0;
}

/**
 * For `catch`: ignores an error unless the run is aborted. It is for a request without whose response a recovery can go
 * on.
 */
export function unlessAborted({ signal }: LiveServer): () => undefined {
  return () => {
    signal.throwIfAborted();
  };
}
