import type { Random } from '../../src/base/testing/oracle.ts';
import type { Transaction } from './storage.ts';

/** A JSON object. */
export type Fields = Readonly<Record<string, unknown>>;

/** A request to a server. */
export interface Request {
  /** `LIST` also for a GET with `list=true`, and `POST` also for a PUT. */
  readonly method: string;
  /** Below `/v1/`. */
  readonly path: string;
  readonly token?: string | undefined;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Fields;
  /** The body of a restore. */
  readonly upload?: Buffer;
}

/** A server's response. A `Buffer` is sent as it is, anything else as JSON. */
export interface Response {
  readonly status: number;
  readonly body?: unknown;
  /** Where a redirect leads. */
  readonly location?: string;
}

/** What a request works with at the server that handles it. */
export interface Call extends Request {
  readonly body: Fields;
  readonly storage: Transaction;
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly random: Random;
  /** Asks Kubernetes for the claims of a ServiceAccount's token; undefined if it is not valid. */
  readonly reviewToken: (jwt: string) => Fields | undefined;
}

/** The method and path of a {@link Request}, from those of HTTP. */
export function routeOf(
  verb: string,
  target: string,
  query: Readonly<Record<string, string>>,
): Pick<Request, 'method' | 'path'> {
  const method = query.list === 'true' ? 'LIST' : verb.replace('PUT', 'POST');
  return { method, path: decodeURIComponent(target) };
}

/** The response to a write. */
export const DONE: Response = { status: 204 };
/** The response to a read of something that does not exist. */
export const NOT_FOUND: Response = { status: 404, body: { errors: [] } };
/** The response to a token that is unknown. */
export const DENIED: Response = refusal(403, 'permission denied');
/** The response to a token that lacks a right. */
export const FORBIDDEN: Response = failure(403, 'permission denied');
/** The response to a path that the mount does not have. */
export const UNSUPPORTED: Response = failure(404, 'unsupported path');

/** A response with an error. */
export function refusal(status: number, error: string): Response {
  return { status, body: { errors: [error] } };
}

/** A response with an error that OpenBao has wrapped in a list. */
export function failure(status: number, error: string): Response {
  return refusal(status, `1 error occurred:\n\t* ${error}\n\n`);
}

/** The response to a read. */
export function found(data: unknown): Response {
  return data === undefined ? NOT_FOUND : { status: 200, body: { data } };
}

/** The response to a LIST. */
export function listed(keys: readonly string[]): Response {
  return found(keys.length === 0 ? undefined : { keys });
}

/** Reads, writes or deletes one key, as most paths do. */
export function readOrWrite({ method, storage }: Call, key: string, value: Fields): Response {
  if (method === 'GET') return found(storage.get(key));
  if (method === 'DELETE') storage.delete(key);
  else storage.put(key, value);
  return DONE;
}
