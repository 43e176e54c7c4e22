/**
 * A standby of OpenBao 2.5 or later answers from its own state, and no client can learn how far that lags. But it
 * forwards a request whose response is to be wrapped, since wrapping is a write. So the leader answers such a request,
 * whichever member it reaches.
 */
import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import { sleep } from '../base/time.ts';
import type { Call } from './connection.ts';
import { errorTextOf, ServerFailure, STATE_PATH } from './refusal.ts';

/** The whole response to a request. */
export interface RawResponse {
  readonly status: number;
  readonly location?: string | undefined;
  readonly body: string;
}

/** A request with a body of JSON. */
export interface JsonCall extends Pick<Call, 'method' | 'path' | 'query'> {
  readonly token?: string | undefined;
  readonly body?: unknown;
  /** Asks the server to wrap its response for that long. */
  readonly wrapSeconds?: number;
}

type Send = (call: JsonCall) => Promise<RawResponse>;

const FIRST_PAUSE_MS = 50;
const LAST_PAUSE_MS = 3_200;
/** How long the leader keeps a response that nobody fetches. It is odd, so that it differs from a control group's. */
const WRAP_SECONDS = 61;
/** A server reports its own state. A standby fails to wrap what it knows of a token, and forwards an unknown token. */
const NEVER_WRAPPED = [STATE_PATH, /(?:^|\/)auth\/token\/lookup-self$/];

const wrappedSchema = z.object({ wrap_info: z.object({ token: z.string(), creation_path: z.string() }) });
type Wrapping = z.output<typeof wrappedSchema>['wrap_info'];
const storedSchema = z.object({ data: z.object({ response: z.string() }) });
/** A response with its own status, such as the 404 of KV version 2 that names a deleted version. */
const rawSchema = z.object({ data: z.object({ http_status_code: z.number(), http_raw_body: z.string().default('') }) });
const withDataSchema = z.object({ data: z.object({}) });

/**
 * The leader's response to a request, as if it had not been wrapped.
 * @param server the address, for messages
 * @throws {Failure} `server-failed`, which leaves open whether the request was carried out
 */
export async function sendToLeader(server: string, send: Send, call: JsonCall): Promise<RawResponse> {
  if (NEVER_WRAPPED.some((paths) => paths.test(call.path))) return send(call);
  const response = await send({ ...call, wrapSeconds: WRAP_SECONDS });
  const json = parseJson(response.body);
  const wrapping = wrappedSchema.safeParse(json).data?.wrap_info;
  if (wrapping !== undefined) return fetchWrapped(server, send, call, wrapping);
  if (response.status === 200 && withDataSchema.safeParse(json).success)
    throw failureOf(server, call, 'was not forwarded, so the answer may be that of a standby that lags');
  return call.method === 'LIST' ? listingIn(response, () => send(call)) : response;
}

function failureOf(server: string, { method, path }: JsonCall, problem: string): ServerFailure {
  return new ServerFailure('server-failed', server, `${method} ${path}: ${problem}`, {
    hint: 'Use the address of the leader.',
  });
}

async function fetchWrapped(server: string, send: Send, call: JsonCall, wrapping: Wrapping): Promise<RawResponse> {
  // A standby refuses `sys/wrapping/unwrap` until it has the token, and audits that as a misuse. This read it forwards.
  const path = `${namespaceOf(call.path, wrapping.creation_path)}cubbyhole/response`;
  const read = await send({ method: 'GET', path, token: wrapping.token });
  const stored = storedSchema.safeParse(parseJson(read.body)).data?.data.response;
  if (stored !== undefined) return responseIn(stored);
  // An agent may replace the token of each request.
  const unwrapped = await unwrap(send, call.token, wrapping.token);
  if (unwrapped.status < 300 || unwrapped.status === 404) return unwrapped;
  const cause = errorTextOf(unwrapped.body) || unwrapped.status;
  throw failureOf(server, call, `the leader's response could not be fetched: ${cause}`);
}

/** A server refuses to wrap an empty listing as if it lacked that path. Any member can tell whether it does. */
async function listingIn(response: RawResponse, sendUnwrapped: () => Promise<RawResponse>): Promise<RawResponse> {
  const isUnsupported = ({ body }: RawResponse): boolean => errorTextOf(body) === 'unsupported path';
  return isUnsupported(response) && !isUnsupported(await sendUnwrapped()) ? { status: 404, body: '' } : response;
}

/** Repeats the request while the member that it reaches may still lack the wrapping token. */
async function unwrap(send: Send, token: string | undefined, wrappingToken: string): Promise<RawResponse> {
  for (let pause = FIRST_PAUSE_MS; ; pause *= 2) {
    const response = await send({ method: 'POST', path: 'sys/wrapping/unwrap', token, body: { token: wrappingToken } });
    if (response.status !== 400 || pause > LAST_PAUSE_MS) return response;
    await sleep(pause);
  }
}

/** @param relativePath the same path within its namespace */
function namespaceOf(path: string, relativePath: string): string {
  const whole = path.replace(/\/$/, '');
  const relative = relativePath.replace(/\/$/, '');
  return whole.endsWith(relative) ? whole.slice(0, -relative.length) : '';
}

function responseIn(stored: string): RawResponse {
  const raw = rawSchema.safeParse(parseJson(stored)).data?.data;
  return raw === undefined ? { status: 200, body: stored } : { status: raw.http_status_code, body: raw.http_raw_body };
}
