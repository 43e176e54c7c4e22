import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { Failure } from '../../base/failure.ts';
import { field, words } from '../../base/words.ts';
import { accessDenied, type Dialect, type Meaning, MEANINGS, type RequestSubject, webPage } from '../common/failure.ts';
import { ObjectProtected } from '../failures.ts';

/** An error response of Google Cloud Storage. */
export class GcsErrorResponse extends Error {
  override readonly name = 'Refusal';
  readonly status: number;
  /** The `Date` header. */
  readonly date: string | undefined;
  readonly body: string;

  constructor(status: number, message: string, { date, body = '' }: { date?: string | undefined; body?: string } = {}) {
    super(message);
    this.status = status;
    this.date = date;
    this.body = body;
  }

  /** Reads a response to its end: JSON from the API itself, plain text from its uploads, anything from a proxy. */
  static async read(response: IncomingMessage): Promise<GcsErrorResponse> {
    return refusalOf(response, await text(response));
  }
}

function refusalOf({ statusCode = 0, headers: { date } }: IncomingMessage, body: string): GcsErrorResponse {
  return new GcsErrorResponse(statusCode, messageIn(body) || 'an empty response', { date, body });
}

/**
 * The JSON in a good response; undefined if the response is empty and `mayBeEmpty`. A web page in its place, as a proxy
 * or a wrong endpoint sends it, is a refusal.
 */
export async function readJson(response: IncomingMessage, mayBeEmpty: boolean): Promise<unknown> {
  const body = await text(response);
  if (body === '' && mayBeEmpty) return undefined;
  try {
    return JSON.parse(body);
  } catch {
    throw refusalOf(response, body);
  }
}

function messageIn(body: string): string {
  try {
    const { error } = JSON.parse(body) as { error?: { message?: string } };
    return error?.message ?? '';
  } catch {
    return body.trim().slice(0, 500);
  }
}

const ROLES: Record<string, string> = {
  'storage.objects.create': 'roles/storage.objectCreator',
  'storage.objects.get': 'roles/storage.objectViewer',
  'storage.objects.list': 'roles/storage.objectViewer',
  'storage.objects.delete': 'roles/storage.objectUser',
};

/** How Google reports errors. It has no names for them, only statuses and sentences. */
export const GOOGLE_CLOUD: Dialect = {
  responseIn: (error) => {
    if (!(error instanceof GcsErrorResponse)) return undefined;
    const { status, message, date, body } = error;
    return { status, message, date, body };
  },
  names: {
    401: {
      code: 'store-login',
      description: 'credentials refused',
      hint: 'Check that the key in credentials.json was not deleted or disabled.',
    },
    412: MEANINGS.objectExists,
  },
  special: (error, about) =>
    error instanceof GcsErrorResponse && webPage(error.body) === undefined ? sentenceOf(error, about) : undefined,
};

/** The message without the names of accounts, objects and resources, which may contain any word. */
function withoutNames(message: string): string {
  return message.replace(/\S+@\S+|'[^']*\/[^']*'|\S+\/\S+/g, '');
}

/** The meaning of a refusal that only its message shows. */
function sentenceOf(
  { status, message }: GcsErrorResponse,
  { permission = '' }: RequestSubject,
): Meaning | typeof ObjectProtected | undefined {
  if (status === 404) {
    const isAboutObject = /\.(get|delete)$/.test(permission) && !/^[\w ]*bucket does not exist/i.test(message);
    return isAboutObject ? MEANINGS.objectMissing : MEANINGS.bucketMissing;
  }
  const anonymous = withoutNames(message);
  if (/user project|requester pays/i.test(anonymous)) {
    return {
      code: 'config',
      description: message,
      hint: words`Set ${field('target.gcs.project')} to the project that pays.`,
    };
  }
  if (status === 400 && /\b(crc32c|md5|hash)\b/i.test(anonymous)) {
    return { ...MEANINGS.damaged, description: `${MEANINGS.damaged.description} (${message})` };
  }
  return status === 403 ? forbidden(message, anonymous) : undefined;
}

const PERMISSION = /(?:^|[\s'"])(storage\.(?:objects|buckets)\.\w+)/;
const PROTECTION = /\b(?:retention policy|object retention|(?:temporary|event-based) hold)\b/i;

function forbidden(message: string, anonymous: string): Meaning | typeof ObjectProtected {
  const permission = PERMISSION.exec(anonymous)?.[1];
  if (permission === undefined) {
    return PROTECTION.test(anonymous) ? ObjectProtected : { code: 'store-forbidden', description: message };
  }
  const role = ROLES[permission];
  const hint = `Grant ${permission} on the bucket${role ? `, for example with ${role}` : ''}.`;
  return { ...accessDenied(permission), hint };
}

/** Whether the store refused to write because there is an object with this key. */
export function isObjectExisting(error: unknown): boolean {
  return gcsStatusOf(error) === 412;
}

/** Whether the response to a chunk means that its upload session no longer exists. */
export function isSessionGone(error: unknown): boolean {
  const status = gcsStatusOf(error);
  return status === 404 || status === 410;
}

/** The status of the response that an error, or the failure made of it, is about; undefined if there was none. */
export function gcsStatusOf(error: unknown): number | undefined {
  const response = error instanceof Failure ? error.cause : error;
  return response instanceof GcsErrorResponse ? response.status : undefined;
}
