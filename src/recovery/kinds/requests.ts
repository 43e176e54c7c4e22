import type { Values } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { Refused, ServerFailure } from '../../openbao/refusal.ts';
import { ignoreForbidden } from '../live/permissions.ts';
import { listAll, type Method, requestServer } from '../live/requests.ts';
import type { ItemTarget } from './kind.ts';

/**
 * The names that a server accepts for a key or a role. Below one are other endpoints, which a name with a slash would
 * reach.
 */
export const PLAIN_NAME = /^\w([\w.-]*\w)?$/;

/** As {@link requestServer}, for a path that is relative to a mount. */
export function requestLive(
  { live, namespace, mount }: ItemTarget,
  method: Method,
  path: string,
  body?: object,
): Promise<Values | undefined> {
  return requestServer(live, method, namespace + mount + path, { body });
}

/** As {@link listAll}, for a path that is relative to a mount. */
export function listLive({ live, namespace, mount }: ItemTarget, path: string): Promise<string[]> {
  return listAll(live, namespace + mount + path);
}

/**
 * For `catch`: turns a 404 into undefined. A server responds with an error for a password policy that it does not have,
 * and for an endpoint that it lacks.
 */
export function ifMissing(error: unknown): undefined {
  if (error instanceof Failure && error.httpStatus === 404) return undefined;
  throw error;
}

/**
 * For `catch` after sending a private key: removes the server's text from a refusal. A server quotes the part that it
 * cannot parse, and a proxy may quote the whole request.
 */
export function hideServerText(error: unknown, instead?: readonly [problem: string, hint: string]): never {
  if (!(error instanceof Refused)) throw error;
  const { code, server, request, httpStatus, reason } = error;
  const [problem, hint] = instead ?? [
    `${String(httpStatus)} (the reason is not shown: it can contain key material)`,
    error.hintWords ?? "The server's log or its audit log has the reason.",
  ];
  throw new ServerFailure(code, server, `${request}: ${problem}`, { hint, httpStatus, reason });
}

/** Whether the user may see the names in a folder. @param path relative to the namespace */
export async function mayList({ permissions, namespace }: ItemTarget, path: string): Promise<boolean> {
  return permissions === undefined || (await permissions.allow('list', namespace + path));
}

/** Reads a path that is relative to the namespace. @returns `unknown` if the token may not read it */
export function readInNamespace(
  { live, namespace }: ItemTarget,
  path: string,
): Promise<Values | undefined | 'unknown'> {
  return requestServer(live, 'GET', namespace + path).catch((error: unknown) => {
    ignoreForbidden(error);
    return 'unknown' as const;
  });
}
