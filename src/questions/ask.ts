/** Requests whose refusal is an answer too. */
import * as z from 'zod';
import { asFailure } from '../base/failure.ts';
import { isRecord } from '../base/json.ts';
import type { RequestOptions } from '../openbao/node.ts';
import { Refused } from '../openbao/refusal.ts';
import { requestSandbox, type SandboxLogin } from '../sandbox/login.ts';

/** What a sandbox has answered. Both are missing if nothing is at the path. */
export interface Answer {
  /** The `data` of the response, or its `auth` if that is a token. */
  readonly data?: Readonly<Record<string, unknown>>;
  readonly refused?: Refused;
}

/**
 * Sends a request to a sandbox.
 * @throws {Failure} only if the sandbox does not serve at all
 */
export async function askSandbox(
  sandbox: SandboxLogin,
  method: string,
  path: string,
  options?: RequestOptions,
): Promise<Answer> {
  try {
    const response = await requestSandbox(sandbox, method, path, options);
    if (!isRecord(response)) return {};
    return { data: [response.auth, response.data].find(isRecord) ?? {} };
  } catch (error) {
    if (!(error instanceof Refused) || error.code === 'server-sealed') throw error;
    return { refused: error };
  }
}

/** For a request of which only the refusal matters. */
const SHORT_RESPONSE = { maxBytes: 4_096 };

/** Whether the policies of a token deny a request. Any other failure comes after they have allowed it. */
export async function isDeniedTo(caller: SandboxLogin, method: string, path: string): Promise<boolean> {
  const failure = await requestSandbox(caller, method, path, SHORT_RESPONSE).then(() => undefined, asFailure);
  return failure?.httpStatus === 403;
}

const namesSchema = z.array(z.string()).catch([]);

/** The strings of a field that is a list; none for any other value. */
export function stringsIn(field: unknown): string[] {
  return namesSchema.parse(field);
}

/** Characters of a server's reason that are shown. */
const MAX_REASON_LENGTH = 200;

/** Why a request was refused, in the server's words. */
export function reasonGiven({ serverText, httpStatus }: Refused): string {
  return serverText.slice(0, MAX_REASON_LENGTH) || `status ${httpStatus}`;
}

/** Why a read has returned no data; undefined if it has returned some. */
export function problemOfRead({ data, refused }: Answer): string | undefined {
  if (data !== undefined) return undefined;
  return refused === undefined ? 'it is missing' : reasonGiven(refused);
}
