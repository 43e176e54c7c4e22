/**
 * Finds the paths whose names a server lowercases before it looks for a rule, as OpenBao 2.7 does with those of roles.
 * `sys/capabilities` does not do that, so it has to be asked for the lowercase path.
 */
import { ANY_SEGMENT, segmentsWithin } from '../policies/path-patterns.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import type { SandboxLogin } from '../sandbox/login.ts';
import { WITHOUT_MOUNT } from './access-question.ts';
import { isDeniedTo } from './ask.ts';

/** The types of mounts whose names are the user's data, in which case always matters. */
const CASE_SENSITIVE = /^(ns_)?(kv|generic|cubbyhole)$/;
const RULES_PER_POLICY = 200;

/** A request that shows whether a server lowercases the names of a path. */
interface Probe {
  readonly path: string;
  readonly lowercased: string;
  /** The same two in a real mount, and only up to the first open segment after the name, where no endpoint is. */
  readonly request: string;
  readonly rule: string;
}

/**
 * Returns the paths that the server lowercases, each with the result. It does so if a lowercase rule allows a request
 * with uppercase letters that is denied without that rule.
 * @param tokenWith makes a token that has only a policy with this text
 */
export async function findLowercasedPaths(
  sandbox: SandboxLogin,
  mounts: readonly MountInSandbox[],
  paths: readonly string[],
  tokenWith: (policy: string) => Promise<string>,
): Promise<Map<string, string>> {
  // In a rule, these characters would cover other paths too.
  const withCapitals = [...new Set(paths)].filter((path) => /[A-Z]/.test(path) && !/[+*{]/.test(path));
  const probes = mounts
    .filter(({ type }) => !CASE_SENSITIVE.test(type))
    .flatMap((mount) => withCapitals.flatMap((path) => probeIn(mount, path) ?? []));
  const found = new Map<string, string>();
  if (probes.length === 0) return found;
  const isDenied = (token: string, path: string): Promise<boolean> => isDeniedTo({ ...sandbox, token }, 'GET', path);
  const without = await tokenWith(policyFor([WITHOUT_MOUNT]));
  for (let at = 0; at < probes.length; at += RULES_PER_POLICY) {
    const some = probes.slice(at, at + RULES_PER_POLICY);
    const token = await tokenWith(policyFor(some.map(({ rule }) => rule)));
    for (const { path, lowercased, request } of some)
      if (!(await isDenied(token, request)) && (await isDenied(without, request))) found.set(path, lowercased);
  }
  return found;
}

function probeIn(mount: MountInSandbox, path: string): Probe | undefined {
  const inside = segmentsWithin(mount.path, path) ?? [];
  const name = inside.findLastIndex((segment) => /[A-Z]/.test(segment));
  if (name < 0) return undefined;
  const open = inside.findIndex((segment, at) => at > name && segment.endsWith(ANY_SEGMENT));
  const named = inside.slice(0, open < 0 ? undefined : open).join('/');
  return {
    path,
    lowercased: [...path.split('/').slice(0, -inside.length), inside.join('/').toLowerCase()].join('/'),
    request: mount.path + named,
    rule: mount.path + named.toLowerCase(),
  };
}

function policyFor(paths: readonly string[]): string {
  return paths.map((path) => `path ${JSON.stringify(path)} { capabilities = ["read", "sudo"] }`).join('\n');
}
