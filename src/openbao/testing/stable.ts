import { withoutIds } from './recordings.ts';

/**
 * The public key that replaces all others in a recording. It is a real one, since readers compare keys and not texts.
 */
const PUBLIC_KEY =
  '-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEAFIuqjAGpq2kKpH0r8ysAsc71Gu9/piF6o8O7qKtce30=\n' +
  '-----END PUBLIC KEY-----\n';

/** Values that differ in every recording, and their replacements. */
const CHANGING: readonly [RegExp, string][] = [
  [/\bs\.[\w-]{24,}/g, 's.token'],
  [/(?<="accessor":")[^"]+/g, 'accessor'],
  [/"-----BEGIN PUBLIC KEY[^"]+"/g, JSON.stringify(PUBLIC_KEY)],
  [/"-----BEGIN CERTIFICATE[^"]+"/g, '"certificate"'],
  [/(?<=host\.docker\.internal:)\d+/g, '443'],
  [/(?<="cluster_name":")[^"]+/g, 'cluster'],
  [/\b(auth|cubbyhole|identity|system|token|kv|jwt|kubernetes|ns_\w+)_[\da-f]{8}\b/g, '$1_accessor'],
];

/** Numbers that grow from one recording to the next, by their fields. */
const GROWING = /"(raft_committed_index|raft_applied_index|index|server_time_utc)":\d+/g;

/** Replaces each time since the servers were started with a fixed one. Older times are those of a build, and stay. */
function withoutTimes(text: string, since: Date): string {
  return text.replace(/\b20\d\d-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)/g, (time) =>
    Date.parse(time) >= since.getTime() ? '2026-01-01T00:00:00Z' : time,
  );
}

/** Recorded responses without secrets, and without values that differ in every recording. */
export function stable<T>(responses: T, since: Date): T {
  const text = withoutIds(withoutTimes(JSON.stringify(responses), since)).replace(GROWING, '"$1":100');
  return JSON.parse(CHANGING.reduce((result, [pattern, by]) => result.replace(pattern, by), text)) as T;
}
