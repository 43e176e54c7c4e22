/** Tokens that need no login, only as many recovery or unseal keys as the server asks for. */
import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import type { OpenBaoNode } from './node.ts';

const ROOT = 'sys/generate-root';

const stateSchema = z.object({ started: z.boolean(), required: z.int().positive() });
const attemptSchema = z.object({ nonce: z.string(), otp: z.string() });
const tokenSchema = z.object({ encoded_token: z.string() });

/**
 * The HTTP statuses of an endpoint that is closed. Vault then asks for a token, and OpenBao has a path without
 * operations.
 */
const CLOSED: ReadonlySet<number | undefined> = new Set([403, 404, 405]);

/**
 * Whether a server has begun to generate a root token, and how many keys that takes.
 * @returns undefined if the server generates none without a login: the default from OpenBao 2.5.3 and Vault 2.0 on
 */
export async function readRootGeneration(
  node: OpenBaoNode,
  signal: AbortSignal,
): Promise<Readonly<z.output<typeof stateSchema>> | undefined> {
  try {
    return stateSchema.optional().parse(await node.request('GET', `${ROOT}/attempt`, { signal }));
  } catch (error) {
    if (error instanceof Failure && CLOSED.has(error.httpStatus)) return undefined;
    throw error;
  }
}

/**
 * A root token, made with as many recovery or unseal keys as a server needs.
 * @throws {Failure} with the reason `root-generation-aborted` if they are not those of its data
 */
export function makeRootToken(node: OpenBaoNode, keys: readonly string[], signal: AbortSignal): Promise<string> {
  return makeToken(node, ROOT, keys, signal);
}

/** The token of a server in recovery mode, made with the same keys. */
export function makeRecoveryToken(node: OpenBaoNode, keys: readonly string[], signal: AbortSignal): Promise<string> {
  return makeToken(node, 'sys/generate-recovery-token', keys, signal);
}

async function makeToken(
  node: OpenBaoNode,
  path: string,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<string> {
  const attempt = await node.request('PUT', `${path}/attempt`, { body: {}, signal });
  const { nonce, otp } = attemptSchema.parse(attempt);
  let done: unknown;
  try {
    for (const key of keys) done = await node.request('PUT', `${path}/update`, { body: { key, nonce }, signal });
  } catch (error) {
    // An attempt that stays open blocks the next one. A signal must not stop this request.
    await node.request('DELETE', `${path}/attempt`).catch(() => undefined);
    throw error;
  }
  const token = Buffer.from(tokenSchema.parse(done).encoded_token, 'base64');
  return Buffer.from(token.map((byte, at) => byte ^ otp.charCodeAt(at))).toString();
}
