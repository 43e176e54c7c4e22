import http from 'node:http';
import https from 'node:https';
import { Failure } from '../../../base/failure.ts';
import { retry, withTimeout } from '../../../base/time.ts';
import { formatDuration } from '../../../base/units.ts';
import { byPlace, joinWords, words } from '../../../base/words.ts';
import { connectionProblem } from '../../../stores/common/proxy.ts';
import { StoreTransport } from '../../../stores/common/transport.ts';
import type { ReceiverRequest } from './request.ts';

/** Milliseconds for one attempt, and before the second. */
export interface Timing {
  readonly timeout: number;
  readonly firstDelay: number;
}

/**
 * The default timing, in milliseconds. Three attempts take less than 20 s, which fits the 30 s that a pod has after
 * SIGTERM.
 */
export const TIMING: Timing = { timeout: 5_000, firstDelay: 1_000 };

const EGRESS_HINT = joinWords([
  'Check that egress to it is ',
  words`allowed${byPlace({ kubernetes: ' (with profile Hardened, in spec.network.allow.notify)' })}.`,
]);

/**
 * Sends a request, and retries twice after a transient error. Redirects are not followed: their target is not the
 * user's choice.
 * @throws {Failure} without any part of the URL or of the response, which may repeat it
 */
export async function send(request: ReceiverRequest, env: NodeJS.ProcessEnv, timing: Timing): Promise<void> {
  const { timeout, firstDelay } = timing;
  const late = (): Failure =>
    new Failure('server-unreachable', `no response in ${formatDuration(timeout)}`, { hint: EGRESS_HINT });
  const attempt = async (): Promise<void> => {
    const transport = new StoreTransport({}, { credentials: {}, timeout: 2 * timeout }, env);
    try {
      requireAccepted(await withTimeout(exchange(request, transport), timeout, late));
    } catch (error) {
      throw error instanceof Failure ? error : connectionFailure(error, request.url, transport);
    } finally {
      transport.close();
    }
  };
  const shouldRetry = (error: unknown): boolean => (error as Failure).code !== 'config';
  await retry(attempt, { attempts: 3, firstDelay, shouldRetry });
}

/** A response, with the first piece of its body. */
interface Response {
  readonly status: number;
  readonly start: string;
}

/** Milliseconds to wait for the first piece of a response's body. A response need not end. */
const BODY_WAIT_MS = 500;

function exchange({ url, body }: ReceiverRequest, transport: StoreTransport): Promise<Response> {
  const options = {
    method: body === undefined ? 'GET' : 'POST',
    agent: transport.agentFor(url),
    headers: { 'user-agent': 'backup-executor', ...(body && { 'content-type': 'application/json' }) },
  };
  return new Promise((resolve, reject) => {
    const sent = (url.protocol === 'https:' ? https : http).request(url, options, (response) => {
      const done = (start: unknown = ''): void => resolve({ status: response.statusCode ?? 0, start: String(start) });
      response
        .once('data', done)
        .once('end', done)
        .on('error', () => done());
      setTimeout(done, BODY_WAIT_MS).unref();
    });
    sent.on('error', reject).end(body);
  });
}

function requireAccepted({ status, start }: Response): void {
  // The hosted healthchecks responds so, with status 200.
  const ignored = /^OK \((not found|rate limited)\)/.exec(start)?.[1];
  if (ignored !== undefined)
    throw new Failure('config', `healthchecks has ignored it: ${ignored}`, {
      hint: 'Check the URL, and that the check exists.',
    });
  if (status >= 500 || status === 429) throw new Failure('server-failed', `it responded with ${status}`);
  if (status >= 400) throw new Failure('config', `it responded with ${status}`, { hint: 'Check the URL.' });
  if (status >= 300)
    throw new Failure('config', `it responded with a redirect (${status})`, { hint: 'Give the final URL.' });
}

function connectionFailure(error: unknown, { hostname }: URL, { proxies }: StoreTransport): Failure {
  const problem = connectionProblem(error, proxies) ?? { description: 'the request failed', retryable: true };
  // Some receivers have their token in the host name.
  const description = problem.description.replaceAll(hostname, 'its host');
  if (problem.retryable) return new Failure('server-unreachable', description, { hint: EGRESS_HINT });
  const hint = problem.untrusted ? 'Name its CA certificate in NODE_EXTRA_CA_CERTS.' : 'Check the URL.';
  return new Failure('config', description, { hint });
}
