/**
 * Chooses the paths to ask for. What a caller may do at a path depends only on its rules that cover the path, and on
 * the kinds of characters in their templates. So all callers that agree in these share one question.
 */
import { firstNames } from '../base/first-names.ts';
import { coversPath, fixedPartOf, samplePathsOf, sharedPathOf } from '../policies/path-patterns.ts';
import { policiesAmong, type PolicyRule, type RulesByPolicy } from '../policies/policy-rules.ts';
import type { PathQuestion } from './access-question.ts';
import type { Caller } from './callers.ts';
import { fillTemplate, isTemplate } from './entities.ts';

/** A rule as it applies to one caller. */
interface FilledRule {
  readonly rule: PolicyRule;
  /** Equal for the same rule with the same kinds of characters in its template. */
  readonly id: string;
  readonly pattern: string;
  readonly fixed: string;
  readonly shape?: string;
}

interface OpenQuestion extends PathQuestion {
  readonly who: Caller[];
  readonly hasTemplate: boolean;
}

/**
 * The most tokens and paths that are asked about. Each token of an entity costs both sandboxes a write, and each path
 * two evaluations of its policies.
 */
const LIMITS = { tokens: 2_000, paths: 50_000 };

/** The questions that cover each rule of each caller, and each pair of its rules that meet. */
export function choosePathQuestions(
  callers: readonly Caller[],
  rules: RulesByPolicy,
  limits = LIMITS,
): { readonly questions: PathQuestion[]; readonly leftOut: string[] } {
  const fill = ruleFiller(rules);
  const questions = new Map<string, OpenQuestion>();
  const ofFamilies = new Map<string, OpenQuestion[]>();
  for (const caller of callers) {
    for (const family of familiesOf(fill(caller))) {
      const key = family.map(({ id }) => id).join();
      const own = ofFamilies.get(key) ?? questionsOf(family, caller, questions);
      // Which rules meet can depend on the values in a template.
      if (family.length === 1 || own.every(({ hasTemplate }) => !hasTemplate)) ofFamilies.set(key, own);
      for (const { who } of own) who.push(caller);
    }
  }
  return withinLimits([...questions.values()], limits);
}

function ruleFiller(rules: RulesByPolicy): (caller: Caller) => FilledRule[] {
  let count = 0;
  const plain = (rule: PolicyRule): FilledRule => {
    count += 1;
    return { rule, id: String(count), pattern: rule.pattern, fixed: fixedPartOf(rule.pattern) };
  };
  const byPolicy = new Map([...rules].map(([policy, own]) => [policy, own.map(plain)]));
  const fill = (each: FilledRule, { entity }: Caller): FilledRule | undefined => {
    if (!isTemplate(each.pattern)) return each;
    const filled = fillTemplate(each.pattern, entity);
    return (
      filled && {
        ...each,
        id: each.id + JSON.stringify(filled.shape),
        shape: filled.shape,
        pattern: filled.text,
        fixed: fixedPartOf(filled.text),
      }
    );
  };
  return (caller) =>
    caller.policies
      .flatMap((policy) => byPolicy.get(policy) ?? [])
      .map((each) => fill(each, caller))
      .filter((each) => each !== undefined);
}

/** Splits rules into families that cover no common path. In each, the widest rule comes first. */
function familiesOf(rules: FilledRule[]): FilledRule[][] {
  rules.sort((a, b) => (a.fixed === b.fixed ? a.pattern.length - b.pattern.length : a.fixed < b.fixed ? -1 : 1));
  const families: [FilledRule, ...FilledRule[]][] = [];
  for (const rule of rules) {
    const last = families.at(-1);
    if (last !== undefined && rule.fixed.startsWith(last[0].fixed)) last.push(rule);
    else families.push([rule]);
  }
  return families;
}

/** @param known the questions so far, to which new ones are added */
function questionsOf(family: readonly FilledRule[], asker: Caller, known: Map<string, OpenQuestion>): OpenQuestion[] {
  const found = new Set<OpenQuestion>();
  for (const path of pathsOf(family)) {
    const key = keyOf(coveringOf(family, path));
    const question = known.getOrInsertComputed(key, () => questionOf(family, path, asker));
    found.add(question);
  }
  return [...found];
}

/** The rules that cover a path, and those that cover it as a folder. */
function coveringOf(family: readonly FilledRule[], path: string): FilledRule[][] {
  const near = family.filter(({ fixed }) => path.startsWith(fixed));
  return [path, `${path}/`].map((form) => near.filter(({ pattern }) => coversPath(pattern, form)));
}

const keyOf = (covering: readonly FilledRule[][]): string =>
  covering.map((each) => each.map(({ id }) => id).join()).join(' ');

function questionOf(family: readonly FilledRule[], path: string, asker: Caller): OpenQuestion {
  const covering = coveringOf(family, path);
  const rules = family.flatMap((each) => {
    const forms = covering.filter((some) => some.includes(each)).length;
    return forms === 0 ? [] : { rule: each.rule, shape: each.shape, isAtEdge: forms === 1 };
  });
  return {
    subject: rules.at(-1)?.rule.pattern ?? path,
    policies: policiesAmong(rules.map(({ rule }) => rule)),
    hasTemplate: rules.some(({ shape }) => shape !== undefined),
    holdsAt: (other) => keyOf(coveringOf(family, other)) === keyOf(covering),
    who: [],
    rules,
    asker,
    path,
  };
}

const withFinalSlash = (pattern: string): string => pattern.replace(/\/?$/, '/');

function pathsOf(family: readonly FilledRule[]): Set<string> {
  // Without a `+`, two patterns meet only at the paths of the narrower one.
  const shared = family
    .filter(({ pattern }) => pattern.includes('+'))
    .flatMap((one) =>
      family
        .filter(({ fixed }) => fixed.startsWith(one.fixed))
        // A server matches a folder with and without its slash.
        .flatMap(
          (other) =>
            [
              [one.pattern, other.pattern],
              [withFinalSlash(one.pattern), other.pattern],
              [one.pattern, withFinalSlash(other.pattern)],
            ] as const,
        )
        .flatMap(([first, second]) => sharedPathOf(first, second) ?? []),
    );
  return new Set([...family.flatMap(({ pattern }) => samplePathsOf(pattern)), ...shared]);
}

/**
 * Keeps the questions that fit the limits, and says what is left out. Versions differ most in templates, so questions
 * with a template come first.
 */
function withinLimits(all: OpenQuestion[], limits: typeof LIMITS): ReturnType<typeof choosePathQuestions> {
  all.sort((one, other) => Number(other.hasTemplate) - Number(one.hasTemplate));
  const askers = new Set([...new Set(all.map(({ asker }) => asker))].slice(0, limits.tokens));
  const questions = all.filter(({ asker }) => askers.has(asker)).slice(0, limits.paths);
  const asked = new Set(questions);
  const rest = all.filter((question) => !asked.has(question));
  if (rest.length === 0) return { questions, leftOut: [] };
  const policies = firstNames([...new Set(rest.flatMap((question) => question.policies))], MAX_NAMED_POLICIES);
  const limit = `the limits are ${limits.paths} paths and ${limits.tokens} tokens`;
  return { questions, leftOut: [`${rest.length} of ${all.length} paths, of the policies ${policies}: ${limit}`] };
}

const MAX_NAMED_POLICIES = 10;
