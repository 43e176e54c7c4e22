import type { RunStatus } from '../../../api/notify.ts';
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
/** Most characters of a message in a URL's query. Uptime Kuma shows its message in one row of a table. */
const MAX_QUERY_TEXT = 250;

/** Discord's own form of a webhook. With `/slack` after it, it takes that of Slack. */
const DISCORD = /\/api\/(v\d+\/)?webhooks\/\d+\/[\w-]+\/?$/;
const GOOGLE_CHAT = /\/v1\/spaces\/[^/]+\/messages$/;
const TEAMS_WORKFLOW = /\/workflows\/[^/]+\/triggers\/manual\/paths\/invoke$/;
const GOTIFY = /\/message$/;
/** Receivers that show the text of each request. */
const CHATS = [DISCORD, GOOGLE_CHAT, TEAMS_WORKFLOW, GOTIFY, /^hooks\.slack\.com\/|\/slack$|^ntfy\./];
/** How monitors name a URL at which any request is a sign of life. */
const HEARTBEAT = /heartbeat|\b(ping|push|alive|check-?in|cronitor|nosnch)\b/i;

/**
 * The request that delivers a message. Errors do not contain the URL.
 * @param successUrl the URL for success, to detect a failure that would be recorded as one
 * @throws {Failure} `config`
 */
export function notificationRequest(
  address: string,
  message: Message,
  successUrl: string | undefined,
): ReceiverRequest {
  const url = parseUrl(address, message.status, successUrl);
  if (!UPTIME_KUMA.test(url.pathname)) return { url, body: JSON.stringify(bodyFor(url, message)) };
  // Uptime Kuma reads only the query, and the URL that it offers has status=up.
  url.searchParams.set('status', message.status === 'success' ? 'up' : 'down');
  url.searchParams.set('msg', message.text.slice(0, MAX_QUERY_TEXT));
  return { url };
}

/**
 * Refuses a URL that cannot be called, and one at which a failure would count as a success.
 * @throws {Failure} `config`
 */
export function parseUrl(address: string, status: RunStatus, successUrl: string | undefined): URL {
  if (urlProblem(address) !== undefined || /\s/.test(address))
    throw new Failure('config', 'it is not a valid URL that begins with https:// or http://');
  const url = new URL(address);
  if (status === 'success' || UPTIME_KUMA.test(url.pathname)) return url;
  const hint = whyCountsAsSuccess(url, successUrl);
  if (hint === undefined) return url;
  throw new Failure('config', 'the monitor would record the failure as a success', { hint });
}

/** Returns the fix if a failure sent to this URL would count as a success, and otherwise undefined. */
function whyCountsAsSuccess(url: URL, successUrl: string | undefined): string | undefined {
  if (/\/fail\/?$/.test(url.search + url.hash)) return 'Put /fail at the end of the path, before the ? of the URL.';
  if (isHealthchecksSuccess(url, URL.parse(successUrl ?? ''))) return 'Add /fail to the path of the URL.';
  if (!isAmbiguous(url, successUrl) || !HEARTBEAT.test(url.host + url.pathname)) return undefined;
  return 'It is the URL for success too. Give the one that the monitor has for failures, or none.';
}

function isHealthchecksSuccess({ hostname, origin, pathname }: URL, success: URL | null): boolean {
  if (hostname === 'hc-ping.com') return !/\/(fail|log|[1-9]\d{0,2})$/.test(pathname);
  const isSuccessPath = success?.origin === origin && success.pathname === pathname;
  return pathname.includes('/ping/') && (isSuccessPath || UUID.test(pathname));
}

/** Whether only the body tells a failure from a success, and the receiver is not known to read it. */
export function isAmbiguous(url: URL, successUrl: string | undefined): boolean {
  const isChat = CHATS.some((chat) => chat.test(url.host + url.pathname));
  return url.href === URL.parse(successUrl ?? '')?.href && !isChat && !UPTIME_KUMA.test(url.pathname);
}

/**
 * The body of a request, in the form that its receiver takes. Discord and Google Chat refuse other fields, and Teams
 * drops a message without a card. The words of a server stay text in each.
 */
function bodyFor({ pathname }: URL, message: Message): object {
  const { text } = message;
  if (DISCORD.test(pathname))
    return { content: `\`\`\`\n${text.replaceAll('`', "'")}\n\`\`\``, allowed_mentions: { parse: [] } };
  if (GOOGLE_CHAT.test(pathname)) return { text: text.replaceAll('<', '‹').replaceAll('>', '›') };
  const fields = { ...message, text: escapeForSlack(text) };
  if (GOTIFY.test(pathname)) return { ...fields, message: text };
  if (!TEAMS_WORKFLOW.test(pathname)) return fields;
  const body = [{ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text }] }];
  const content = { type: 'AdaptiveCard', version: '1.2', body };
  return {
    ...fields,
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }],
  };
}

/** Escapes Slack's markup, since a server's `<!channel>` or `<url|link>` has to stay text. */
function escapeForSlack(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
