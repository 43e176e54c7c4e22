import type { Entries } from './storage.ts';

interface Rule {
  readonly pattern: string;
  readonly matcher: RegExp;
  readonly capabilities: readonly string[];
}

/** The key of a policy. */
export const policyKey = (name: string): string => `sys/policy/${name}`;

/** The part of the policy `default` that our programs use. */
export const DEFAULT_POLICY = `
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
path "sys/capabilities-self" { capabilities = ["update"] }
path "cubbyhole/*" { capabilities = ["create", "read", "update", "delete", "list"] }`;

/** A policy as it is stored. */
export interface Policy {
  readonly name: string;
  readonly policy: string;
}

const RULES = new WeakMap<Policy, readonly Rule[]>();

/** What a token with these policies may do at a path. As in OpenBao, only the most specific pattern counts. */
export function capabilitiesAt(entries: Entries, policies: readonly string[], path: string): string[] {
  if (policies.includes('root')) return ['root'];
  const matching = policies
    .flatMap((name) => rulesIn(entries.get(policyKey(name)) as Policy | undefined))
    .filter(({ matcher }) => matcher.test(path));
  const best = matching.map(({ pattern }) => pattern).sort((a, b) => fixedPart(b) - fixedPart(a))[0];
  const granted = matching.filter(({ pattern }) => pattern === best).flatMap((rule) => rule.capabilities);
  return granted.length === 0 || granted.includes('deny') ? ['deny'] : [...new Set(granted)];
}

function rulesIn(policy: Policy | undefined): readonly Rule[] {
  if (policy === undefined) return [];
  const rules =
    RULES.get(policy) ??
    [...policy.policy.matchAll(/path "([^"]+)"\s*\{\s*capabilities\s*=\s*(\[.*?\])\s*\}/gs)].map(
      ([, pattern = '', list = '']) => ({
        pattern,
        matcher: new RegExp(`^${pattern.replaceAll('+', '[^/]+').replace(/\*$/, '.*')}$`),
        capabilities: JSON.parse(list) as string[],
      }),
    );
  RULES.set(policy, rules);
  return rules;
}

function fixedPart(pattern: string): number {
  return /[+*]/.test(pattern) ? pattern.search(/[+*]/) : Number.MAX_SAFE_INTEGER;
}
