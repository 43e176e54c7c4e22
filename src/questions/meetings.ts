/**
 * The tokens that no backup names, but a login can make: a role with an entity of its mount, and a group with another
 * group or a user of its mount. They matter where their rules meet, or a template gets an entity. Tokens that agree in
 * that share a caller.
 */
import { patternsMeet, widestPatternOf } from '../policies/path-patterns.ts';
import { isDefaultPolicy, type RulesByPolicy } from '../policies/policy-rules.ts';
import { type Caller, callerOf } from './callers.ts';
import { type ActiveEntity, fillTemplate, isTemplate } from './entities.ts';

/** The most such callers. Each costs an evaluation of all its rules. */
const MAX_MEETINGS = 10_000;

/** The callers for all logins in which rules meet that `callers` have only apart. */
export function findMeetings(
  callers: readonly Caller[],
  rules: RulesByPolicy,
  limit = MAX_MEETINGS,
): { readonly callers: Caller[]; readonly leftOut: string[] } {
  const policies = new PolicyGraph(rules);
  const roles = callers.filter(({ entities }) => entities !== undefined);
  const combinable = Map.groupBy(roles, ({ combinesIn }) => combinesIn);
  combinable.delete(undefined);
  const pairs = [...combinable.values()].flatMap((each) => pairsAmong(each, policies));
  const withTemplate = pairs.filter((pair) => pair.policies.some((policy) => policies.hasOwnTemplate(policy)));
  const all = [...[...roles, ...withTemplate].flatMap((role) => withEntities(role, policies)), ...pairs];
  const rest = all.length - limit;
  return {
    callers: all.slice(0, limit),
    leftOut: rest > 0 ? [`${rest} of ${all.length} logins in which policies meet: the limit is ${limit}`] : [],
  };
}

function pairsAmong(combinable: readonly Caller[], policies: PolicyGraph): Caller[] {
  const groups = combinable.filter(({ isUser }) => isUser !== true);
  const roles = [...groups, ...combinable.filter(({ isUser }) => isUser)];
  const near = roles.map((role) => policies.near(role.policies.filter((policy) => !isDefaultPolicy(policy))));
  const pairs = new Map<string, Caller & { readonly labels: string[] }>();
  for (const [at, one] of roles.entries()) {
    for (const [next, other] of groups.slice(0, at).entries()) {
      const metBy = (role: Caller, index: number): string[] =>
        role.policies.filter((policy) => near[index]?.has(policy) === true && !isDefaultPolicy(policy));
      const met = new Set([...metBy(one, next), ...metBy(other, at)]);
      if (met.size < 2) continue;
      const key = [...met].sort().join();
      const tokenPolicies = [...new Set([...other.tokenPolicies, ...one.tokenPolicies])];
      const entities = () => one.entities?.() ?? [];
      const pair = pairs.get(key) ?? { ...callerOf([], { ...one, tokenPolicies }), labels: [], entities };
      pair.labels.push([...new Set([...other.labels, ...one.labels])].join(' with '));
      pairs.set(key, pair);
    }
  }
  return [...pairs.values()];
}

function withEntities(role: Caller, policies: PolicyGraph): Caller[] {
  const near = policies.near(role.policies.filter((policy) => !isDefaultPolicy(policy)));
  // Each entity is asked with `default` anyway.
  const templated = role.policies.filter((policy) =>
    isDefaultPolicy(policy) ? near.has(policy) : policies.hasOwnTemplate(policy),
  );
  const alike = new Map<string, Caller & { readonly labels: string[] }>();
  for (const entity of role.entities?.() ?? []) {
    const met = entity.policies.filter((policy) => near.has(policy));
    if (met.length + templated.length === 0) continue;
    const key = [...met.sort(), ...templated].map((policy) => policies.formOf(policy, entity)).join('\n');
    const caller = alike.get(key) ?? { ...callerOf([], { ...role, entity }), labels: [] };
    caller.labels.push(entity.label);
    alike.set(key, caller);
  }
  return [...alike.values()];
}

/** Which policies meet, and what an entity makes of their templates. */
class PolicyGraph {
  readonly #templates: ReadonlyMap<string, readonly string[]>;
  /** Of `default` only the templates count: a role by itself has its other rules. */
  readonly #patterns: readonly (readonly [policy: string, patterns: readonly string[]])[];
  /** All segments of rules. A value that is one of them can lead into another rule. */
  readonly #segments: ReadonlySet<string>;
  readonly #near = new Map<string, readonly string[]>();
  readonly #forms = new Map<ActiveEntity, Map<string, string>>();

  constructor(rules: RulesByPolicy) {
    const all = [...rules].map(([policy, own]) => [policy, own.map(({ pattern }) => pattern)] as const);
    this.#templates = new Map(all.map(([policy, patterns]) => [policy, patterns.filter(isTemplate)]));
    this.#patterns = all.map(([policy, patterns]) => [
      policy,
      (isDefaultPolicy(policy) ? patterns.filter(isTemplate) : patterns).map(widestPatternOf),
    ]);
    this.#segments = new Set(all.flatMap(([, patterns]) => patterns.flatMap((pattern) => pattern.split('/'))));
  }

  hasOwnTemplate(policy: string): boolean {
    return !isDefaultPolicy(policy) && Boolean(this.#templates.get(policy)?.length);
  }

  /** The policies with a rule that meets one of these. */
  near(policies: readonly string[]): Set<string> {
    return new Set(policies.flatMap((policy) => this.#near.get(policy) ?? this.#findNear(policy)));
  }

  /** Equal for entities with which a policy gets the same questions. */
  formOf(policy: string, entity: ActiveEntity): string {
    const templates = this.#templates.get(policy) ?? [];
    if (templates.length === 0) return policy;
    const known = this.#forms.get(entity) ?? new Map<string, string>();
    const formOfRule = (template: string): unknown => {
      const { shape, text = '' } = fillTemplate(template, entity) ?? {};
      return [shape, ...text.split('/').filter((segment) => this.#segments.has(segment))];
    };
    const form = known.get(policy) ?? JSON.stringify([policy, ...templates.map(formOfRule)]);
    this.#forms.set(entity, known.set(policy, form));
    return form;
  }

  #findNear(policy: string): string[] {
    const [, own = []] = this.#patterns.find(([name]) => name === policy) ?? [];
    const near = this.#patterns
      .filter(([, patterns]) => patterns.some((pattern) => own.some((each) => patternsMeet(each, pattern))))
      .map(([name]) => name);
    this.#near.set(policy, near);
    return near;
  }
}
