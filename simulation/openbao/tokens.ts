import { parseDuration } from '../../src/base/units.ts';
import { alphanumeric } from '../machine/identifiers.ts';
import { type Call, DONE, type Fields, found, type Response, UNSUPPORTED } from './messages.ts';
import { folderOf, mountsIn } from './mounts.ts';
import { below } from './storage.ts';

/** A token as it is stored. */
export interface Token {
  /** The path that created it. */
  readonly path: string;
  readonly policies: readonly string[];
  /** Milliseconds since the epoch; null for never. */
  readonly expires: number | null;
  /** Milliseconds that each renewal gives; 0 unless it is periodic. */
  readonly period: number;
  /** The body of the request that created it. */
  readonly body?: Fields;
}

type Context = Pick<Call, 'storage' | 'now' | 'random'>;

/** The prefix of the keys of tokens. */
export const TOKENS = 'sys/token/id/';
/** Milliseconds that a token lives by default. */
export const DEFAULT_TTL_MS = 768 * 3_600_000;

/** A token with all rights that never expires. */
export const ROOT_TOKEN: Token = { path: 'auth/token/root', policies: ['root'], expires: null, period: 0 };

/** Milliseconds of a duration as the API takes it: seconds, or text such as `10m`. */
export function millisecondsOf(duration: unknown): number | undefined {
  if (typeof duration === 'string' && duration !== '') return parseDuration(duration, 'ttl');
  return typeof duration === 'number' && duration > 0 ? duration * 1_000 : undefined;
}

/** The token of a request; undefined if it is unknown or has expired. */
export function tokenOf({ storage, now, token = '' }: Call): Token | undefined {
  const stored = storage.get(TOKENS + token) as Token | undefined;
  return (stored?.expires ?? Infinity) > now ? stored : undefined;
}

/** Stores a new token, and returns its ID. */
export function createToken(context: Context, token: Token): string {
  revokeWhere(context, ({ expires }) => (expires ?? Infinity) <= context.now);
  const id = `s.${alphanumeric(context.random, 24)}`;
  context.storage.put(TOKENS + id, token);
  return id;
}

/** The response to a login. */
export function loggedIn(call: Call, token: Token): Response {
  return {
    status: 200,
    body: { auth: { client_token: createToken(call, token), policies: token.policies } },
  };
}

/** Revokes tokens, with their cubbyholes. */
export function revokeWhere(context: Context, isMeant: (token: Token, id: string) => boolean): void {
  for (const [id, token] of below(context.storage.entries, TOKENS)) {
    if (!isMeant(token as Token, id)) continue;
    context.storage.delete(TOKENS + id);
    context.storage.deleteBelow(cubbyholeOf(context, id));
  }
}

/** The prefix of the keys in the cubbyhole of a token. */
export function cubbyholeOf({ storage }: Context, id: string): string {
  const [folder] = mountsIn(storage.entries, 'local-mounts').map((mount) => folderOf('local-mounts', mount));
  return `${folder ?? ''}${id.slice(2)}/`;
}

/** Handles a request below `auth/token/`. */
export function handleTokens(call: Call, token: Token): Response {
  const { storage, now, token: id = '' } = call;
  switch (call.path.slice('auth/token/'.length)) {
    case 'create':
    case 'create-orphan':
      return loggedIn(call, requestedToken(call));
    case 'lookup-self':
      return found(describe(token, now));
    case 'renew-self':
      if (token.period > 0) storage.put(TOKENS + id, { ...token, expires: now + token.period });
      return { status: 200, body: { auth: { client_token: id } } };
    case 'revoke-self':
      revokeWhere(call, (_token, other) => other === id);
      return DONE;
    default:
      return UNSUPPORTED;
  }
}

function requestedToken({ path, body, now }: Call): Token {
  const period = millisecondsOf(body.period) ?? 0;
  const policies = [...(body.policies as string[]), ...(body.no_default_policy === true ? [] : ['default'])];
  return {
    path,
    policies,
    period,
    body,
    expires: now + (period || (millisecondsOf(body.ttl) ?? DEFAULT_TTL_MS)),
  };
}

function describe({ path, policies, expires, period }: Token, now: number): Fields {
  return {
    path,
    policies,
    period: period / 1_000,
    renewable: expires !== null,
    ttl: expires === null ? 0 : Math.round((expires - now) / 1_000),
    expire_time: expires === null ? null : new Date(expires).toISOString(),
  };
}
