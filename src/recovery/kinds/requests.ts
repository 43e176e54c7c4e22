import * as z from 'zod';
import { valuesSchema } from '../../api/recovered.ts';
import type { Values } from '../../archive/opened-backup.ts';
import { Failure } from '../../base/failure.ts';
import { Refused, ServerFailure } from '../../openbao/refusal.ts';
import type { ItemTarget } from './kind.ts';

/**
 * The names that a server accepts for a key or a role. Below one are other endpoints, which a name with a slash would
 * reach.
 */
export const PLAIN_NAME = /^\w([\w.-]*\w)?$/;

const responseSchema = z.object({ data: valuesSchema });
/** Enough for a CRL with a million entries. */
const MAX_BYTES = 64 * 2 ** 20;

/**
 * Sends a request to a mount of the live server.
 * @param path relative to the mount
 * @returns the `data` of the response; undefined without any, as for a path that does not exist
 */
export async function requestLive(
  { live: { node, token, signal }, namespace, mount }: ItemTarget,
  method: 'GET' | 'LIST' | 'POST',
  path: string,
  body?: object,
): Promise<Values | undefined> {
  const options = { token, signal, body, exact: true, maxBytes: MAX_BYTES };
  const response = await node.request(method, namespace + mount + path, options);
  return responseSchema.safeParse(response).data?.data;
}

/**
 * For `catch`: a server responds with an error for a password policy that it does not have, and for an endpoint that it
 * lacks.
 */
export function ifMissing(error: unknown): undefined {
  if (error instanceof Failure && error.httpStatus === 404) return undefined;
  throw error;
}

/**
 * For `catch` after sending a private key. A server quotes the part that it cannot parse, and a proxy may quote the
 * whole request.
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
