/** The questions that `sys/capabilities` does not answer: rules for parameters, and the names in certificates. */
import type { PolicyRule, RulesByPolicy } from '../policies/policy-rules.ts';
import { type CoveringRule, type PathQuestion, type TrialQuestion, WITHOUT_MOUNT } from './access-question.ts';
import { type Caller, holdersOf } from './callers.ts';
import { certificateQuestions } from './certificate-trials.ts';
import type { StoredItem } from './stored-items.ts';

/** The most trials in one rehearsal. A trial costs a policy, a token, and for PKI a new key. */
const MAX_TRIALS = 500;

/** The requests of a trial for a parameter in which its value is a list. */
export const AS_LIST = ['that value in a list', 'that value in a list with others'] as const;

/** Chooses the requests to try. */
export function chooseTrialQuestions(
  callers: readonly Caller[],
  rulesByPolicy: RulesByPolicy,
  items: readonly StoredItem[],
  paths: readonly PathQuestion[],
): { readonly questions: TrialQuestion[]; readonly leftOut: string[] } {
  const rules = [...rulesByPolicy.values()].flat().filter(({ isDeny }) => !isDeny);
  const ofRoles = items
    .filter(({ kind, fields }) => kind.noun === 'certificate role' && fields.key_type !== 'otp')
    .map((role) => certificateQuestions(role, rulesByPolicy, callers));
  const all = [
    ...ofRoles.flatMap(({ questions }) => questions),
    ...limitQuestions(paths),
    ...rules.flatMap((rule) => parameterQuestions(rule, callers)),
  ];
  const rest = all.length - MAX_TRIALS;
  return {
    questions: all.slice(0, MAX_TRIALS),
    leftOut: [
      ...ofRoles.flatMap(({ leftOut }) => leftOut),
      ...(rest > 0 ? [`${rest} rules for parameters or certificate roles: the limit is ${MAX_TRIALS}`] : []),
    ],
  };
}

/**
 * The trials for the parameters that a rule allows or denies. A copy of the rule is tried at a path without a mount,
 * since a write to the real path could do anything.
 */
function parameterQuestions({ policy, pattern, parameters }: PolicyRule, callers: readonly Caller[]): TrialQuestion[] {
  return parameters.map(({ list, name, values }) => {
    const [value = 'any value'] = values;
    const other = 'another value';
    return {
      subject: `${list} ${name} of ${pattern}`,
      policies: [policy],
      who: holdersOf(callers, [policy]),
      asker: { namespace: '', tokenPolicies: [] },
      path: `${WITHOUT_MOUNT}trial`,
      parameter: { pattern, name, restriction: `${list} = { ${JSON.stringify(name)} = ${JSON.stringify(values)} }` },
      requests: {
        'a value that it names': [{ [name]: value }],
        'another value': [{ [name]: other }],
        [AS_LIST[0]]: [{ [name]: [value] }],
        [AS_LIST[1]]: [{ [name]: [value, other] }],
      },
    };
  });
}

const hasLimits = ({ parameters, otherFields }: PolicyRule): boolean => parameters.length + otherFields.length > 0;

/**
 * The trials for rules with a template that differ from another rule at their path in limits, such as on parameters.
 * If a server drops such a rule, the capabilities stay the same. So a copy of it is tried alone.
 */
function limitQuestions(paths: readonly PathQuestion[]): TrialQuestion[] {
  const hidesLimits = ({ rule, shape, isAtEdge }: CoveringRule, { rules }: PathQuestion): boolean =>
    Boolean(shape) &&
    !isAtEdge &&
    rules.some(
      ({ rule: other }) =>
        other !== rule &&
        [rule, other].some(hasLimits) &&
        other.capabilities.some((capability) => capability !== 'deny' && rule.capabilities.includes(capability)),
    );
  const found = paths.flatMap((question) =>
    question.rules.filter((each) => hidesLimits(each, question)).map((each) => ({ ...each, question })),
  );
  const alike = Map.groupBy(found, ({ rule, shape }) => JSON.stringify([rule.policy, rule.pattern, shape]));
  return [...alike.values()].flatMap((all) =>
    all.slice(0, 1).map(({ rule, shape = '', question: { asker, path } }) => ({
      subject: rule.pattern,
      policies: [rule.policy],
      who: all.flatMap(({ question }) => question.who),
      asker,
      path: WITHOUT_MOUNT + path,
      limits: { pattern: WITHOUT_MOUNT + rule.pattern, shape, areOwn: hasLimits(rule) },
      requests: {
        [hasLimits(rule) ? 'what the limits of this rule forbid' : 'what the limits of another rule forbid']: [{}],
      },
    })),
  );
}
