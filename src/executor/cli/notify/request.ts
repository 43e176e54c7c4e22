import { Failure } from '../../../base/failure.ts';
import { urlProblem } from '../../../base/urls.ts';
import type { Message } from './message.ts';

/** A request to a receiver. */
export interface ReceiverRequest {
  readonly url: URL;
  /** JSON for a POST; without it the request is a GET. */
  readonly body?: string;
}

const UPTIME_KUMA = /\/api\/push\/[^/]+\/?$/;
const UUID = /\/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\/?$/i;
/** Uptime Kuma shows its message in one row of a table. */
const MAX_QUERY_TEXT = 250;

/**
 * The request that delivers a message. Errors do not contain the URL.
 * @param successUrl the URL for success, to detect a failure that would be recorded as one
 * @throws {Failure} `config`
 */
export function requestFor(
  address: string,
  message: Message,
  successUrl: string | undefined,
): ReceiverRequest {
  if (urlProblem(address) !== undefined || /\s/.test(address))
    throw new Failure('config', 'it is not a valid URL that begins with https:// or http://');
  const url = new URL(address);
  if (UPTIME_KUMA.test(url.pathname)) {
    // Uptime Kuma reads only the query, and the URL that it offers has status=up.
    url.searchParams.set('status', message.status === 'success' ? 'up' : 'down');
    url.searchParams.set('msg', message.text.slice(0, MAX_QUERY_TEXT));
    return { url };
  }
  if (message.status === 'failure' && isHealthchecksSuccess(url, address === successUrl)) {
    throw new Failure('config', 'healthchecks would record the failure as a success', {
      hint: 'Add /fail to the path of the URL.',
    });
  }
  return { url, body: JSON.stringify({ ...message, text: escapeForSlack(message.text) }) };
}

function isHealthchecksSuccess({ hostname, pathname }: URL, isSuccessUrl: boolean): boolean {
  if (hostname === 'hc-ping.com') return !/\/(fail|log|[1-9]\d{0,2})$/.test(pathname);
  return pathname.includes('/ping/') && (isSuccessUrl || UUID.test(pathname));
}

/** A server's `<!channel>` or `<url|link>` has to stay text. */
function escapeForSlack(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
