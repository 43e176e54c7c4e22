/** Lists the requests that a server is working on. A restore lets them finish, and then discards what they wrote. */
import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import type { OpenBaoNode } from './node.ts';

/** The endpoint, on which a token needs `read`. */
export const IN_FLIGHT_PATH = 'sys/in-flight-req';

/** A request that has had no response yet. */
export interface RunningRequest {
  readonly id: string;
  /** Its method, the beginning of its path, and its client. The rest of a path may be a secret's name or a token. */
  readonly description: string;
  /** Whether it sends a snapshot to restore. */
  readonly isUpload: boolean;
}

const listSchema = z.record(
  z.string(),
  z.object({ request_method: z.string(), request_path: z.string(), client_remote_address: z.string().default('') }),
);

/**
 * The endpoints that never write: those for probes, two streams that do not end, and this list. All others count,
 * whatever their method, since a GET can issue a lease.
 */
const NEVER_WRITES = /^\/v1\/sys\/(?:health|leader|seal-status|metrics|monitor|events\/subscribe\/.*|in-flight-req)$/;
const UPLOAD = /^\/v1\/sys\/storage\/raft\/snapshot(?:-force)?$/;

/**
 * The requests of a server that may still write. A standby forwards those to the active server.
 * @returns undefined if the token may not ask, or a proxy does not pass the question on
 */
export async function readRunningRequests(
  node: OpenBaoNode,
  token: string,
  signal: AbortSignal,
): Promise<RunningRequest[] | undefined> {
  const response = await node.request('GET', IN_FLIGHT_PATH, { token, signal }).catch((error: unknown) => {
    if (!(error instanceof Failure) || error.code !== 'server-forbidden') throw error;
  });
  const { data } = listSchema.safeParse(response);
  if (data === undefined) return undefined;
  return Object.entries(data).flatMap(([id, { request_method: method, request_path: path, ...request }]) => {
    if (!path.startsWith('/v1/') || NEVER_WRITES.test(path)) return [];
    const beginning = /^\/v1\/((?:auth\/|sys\/)?[^/]*\/?)/.exec(path)?.[1] ?? '';
    const description = `${method} ${beginning} from ${request.client_remote_address}`;
    return { id, description, isUpload: method !== 'GET' && UPLOAD.test(path) };
  });
}
