/**
 * Secrets that a backup can have, and that OpenBao's API cannot reach or return. They can go to a file, but not back to
 * a server.
 */
import type { RecoveredVersion } from '../../api/recovered.ts';
import { UNPRINTABLE } from './paths.ts';

/** Why a secret of KV version 2 that has no keys cannot go into version 1. */
export const WITHOUT_KEYS = 'KV version 1 refuses a secret without keys';

/** Why no request can have a relative name; undefined for an ordinary one. A folder's name ends in a slash. */
export function whyUnaddressable(name: string): string | undefined {
  if (UNPRINTABLE.test(name)) return "OpenBao's API refuses a name with a tab or another unprintable character";
  const segments = name.replace(/\/$/, '').split('/');
  if (segments.some((each) => each === '.' || each === '..'))
    return "OpenBao's API refuses a name with the segment . or ..";
  return segments.includes('') ? "OpenBao's API cannot address a name with an empty segment" : undefined;
}

/** Why a secret is not written to a server; undefined for an ordinary one. */
export function whyFileOnly(engine: 1 | 2, name: string, data: RecoveredVersion['data']): string | undefined {
  return whyUnaddressable(name) ?? (engine === 1 ? whyNotInVersion1(Object.keys(data)) : undefined);
}

function whyNotInVersion1(keys: readonly string[]): string | undefined {
  if (keys.length === 0) return WITHOUT_KEYS;
  const isError = keys.length === 1 && keys[0] === 'error';
  return isError ? 'KV version 1 fails every read of a secret whose only key is "error"' : undefined;
}

/** A name in the same folder that a request can have, to ask for the token's permissions. */
export function addressable(name: string): string {
  if (name === '' || whyUnaddressable(name) === undefined) return name;
  const escaped = name.replace(new RegExp(UNPRINTABLE, 'gu'), '%');
  return escaped.replace(/(?<=^|\/)(\.{0,2}(?=\/)|\.{1,2}$)/g, '%');
}
