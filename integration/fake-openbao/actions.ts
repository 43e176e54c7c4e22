import type { Fields } from '../../simulation/openbao/messages.ts';
import type { DiskChange, Name, Start } from './servers.ts';

/**
 * One thing that is done to a server. Tokens and snapshots are numbered from 0, in the order in which they were made.
 */
export type Action = { readonly at: Name } & (
  | ({ readonly type: 'start' } & Start)
  | { readonly type: 'stop'; readonly isOrderly: boolean }
  | { readonly type: 'disk'; readonly change: DiskChange }
  | {
      readonly type: 'send';
      readonly method: string;
      readonly path: string;
      readonly body?: Fields;
      readonly times?: number;
    }
  | { readonly type: 'log in'; readonly by: 'jwt' | 'userpass'; readonly isValid: boolean }
  | { readonly type: 'use token' | 'revoke token'; readonly token: number }
  | { readonly type: 'snapshot' }
  | { readonly type: 'restore'; readonly snapshot: number; readonly isForced: boolean }
  | { readonly type: 'step down' }
  | { readonly type: 'remove peer'; readonly peer: Name }
);

/** The KV engines that histories use, with their versions. Self-initialization mounts the first. */
export const ENGINES = { secret: 1, one: 1, two: 2 } as const;
/** The path of an engine. */
export type Engine = keyof typeof ENGINES;
/** The names of the secrets in each engine. */
export const SECRETS = ['a', 'team/b'] as const;

/** Where a secret is read and written. */
export function pathOf(engine: Engine, secret: string): string {
  return ENGINES[engine] === 2 ? `${engine}/data/${secret}` : `${engine}/${secret}`;
}

/** Writes a secret; `times` may be added. */
export function write(at: Name, engine: Engine, secret: string, value: number): Action & { readonly type: 'send' } {
  const body = ENGINES[engine] === 2 ? { data: { value } } : { value };
  return { type: 'send', at, method: 'POST', path: pathOf(engine, secret), body };
}

/** Enables an engine. */
export function enable(at: Name, engine: Engine): Action {
  const body = { type: 'kv', options: { version: String(ENGINES[engine]) } };
  return { type: 'send', at, method: 'POST', path: `sys/mounts/${engine}`, body };
}

/** Rotates the root key or the keyring. */
export function rotate(at: Name, key: 'root' | 'keyring'): Action {
  return { type: 'send', at, method: 'POST', path: `sys/rotate/${key}` };
}

/** Starts a server that joins if its disk is empty. */
export function start(at: Name, ...keys: Start['keys']): Action {
  return { type: 'start', at, keys, initializes: false };
}

/** Starts a server on an empty disk, as a new cluster. */
export function initialize(at: Name, key: string): Action {
  return { type: 'start', at, keys: [key], initializes: true };
}

/** Ends a server. */
export function stop(at: Name, isOrderly = true): Action {
  return { type: 'stop', at, isOrderly };
}
