/** The questions that `sys/capabilities` does not answer: rules for parameters, and the names in certificates. */
import type { TrialQuestion } from './access-question.ts';
import { stringsIn } from './ask.ts';
import { type Caller, holdersOf } from './callers.ts';
import { fillTemplate, isTemplate, PLACEHOLDERS } from './entities.ts';
import { coversPath } from './path-patterns.ts';
import type { PolicyRule, RulesByPolicy } from './policy-rules.ts';
import { labelOfItem, type StoredItem } from './stored-items.ts';

/** The most trials in one rehearsal. A trial costs a policy, a token, and for PKI a new key. */
const MAX_TRIALS = 500;

/** Chooses the requests to try. */
export function chooseTrialQuestions(
  callers: readonly Caller[],
  rulesByPolicy: RulesByPolicy,
  items: readonly StoredItem[],
): { readonly questions: TrialQuestion[]; readonly leftOut: string[] } {
  const rules = [...rulesByPolicy.values()].flat().filter(({ isDeny }) => !isDeny);
  const roles = items.filter(({ kind, fields }) => kind.noun === 'certificate role' && fields.key_type !== 'otp');
  const all = [
    ...rules.flatMap((rule) => parameterQuestions(rule, callers)),
    ...roles.flatMap((role) => certificateQuestions(role, rules, callers)),
  ];
  const rest = all.length - MAX_TRIALS;
  return {
    questions: all.slice(0, MAX_TRIALS),
    leftOut: rest > 0 ? [`${rest} rules for parameters or certificate roles: the limit is ${MAX_TRIALS}`] : [],
  };
}

/**
 * The trials for the parameters that a rule allows or denies. A copy of the rule is tried at a path without a mount,
 * since a write to the real path could do anything.
 */
function parameterQuestions({ policy, pattern, parameters }: PolicyRule, callers: readonly Caller[]): TrialQuestion[] {
  return parameters
    .filter(({ name, values }) => name !== '*' && values.length > 0)
    .map(({ list, name, values }) => {
      const [value] = values;
      const other = 'another value';
      return {
        subject: `${list} ${name} of ${pattern}`,
        policies: [policy],
        who: holdersOf(callers, [policy]),
        asker: { namespace: '', tokenPolicies: [] },
        path: 'no-mount-of-a-rehearsal/trial',
        restriction: `${list} = { ${JSON.stringify(name)} = ${JSON.stringify(values)} }`,
        requests: {
          'a value that it names': { [name]: value },
          'another value': { [name]: other },
          'that value in a list': { [name]: [value] },
          'that value in a list with others': { [name]: [value, other] },
        },
      };
    });
}

/** The public key that a sandbox is asked to sign: all zeros. */
const SSH_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA';

function certificateQuestions(
  role: StoredItem,
  rules: readonly PolicyRule[],
  callers: readonly Caller[],
): TrialQuestion[] {
  const { mount, name, fields } = role;
  const templates = ['allowed_users', 'allowed_domains']
    .filter((field) => fields[`${field}_template`] === true)
    .flatMap((field) =>
      stringsIn([fields[field]].flat())
        .flatMap((list) => list.split(','))
        .filter(isTemplate)
        .map((template) => ({ field, template })),
    );
  const isSsh = mount.type === 'ssh';
  if (!isSsh && templates.length === 0) return [];
  const [sign, issue] = [`${mount.path}sign/${name}`, `${mount.path}issue/${name}`];
  const granting = rules.filter(({ pattern }) => [sign, issue].some((path) => mayCover(pattern, path)));
  const policies = [...new Set(granting.map(({ policy }) => policy))].sort();
  const holders = holdersOf(callers, policies).filter(({ namespace }) => mount.path.startsWith(namespace));
  const questionFor = (who: readonly Caller[], requests: TrialQuestion['requests']): TrialQuestion[] =>
    who.slice(0, 1).map((asker) => {
      const path = (isSsh ? sign : issue).slice(asker.namespace.length);
      return { subject: labelOfItem(role), policies, who, asker, path, requests };
    });
  return [
    ...(isSsh ? questionFor(holders, { 'a certificate without naming a user': { public_key: SSH_KEY } }) : []),
    ...templates.flatMap(({ field, template }) =>
      [...Map.groupBy(holders, ({ entity }) => fillTemplate(template, entity)?.shape).values()].flatMap((who) => {
        const filled = fillTemplate(template, who[0]?.entity);
        return filled === undefined ? [] : questionFor(who, nameRequests(isSsh, field, filled.text));
      }),
    ),
  ];
}

function mayCover(pattern: string, path: string): boolean {
  const segments = pattern.replace(PLACEHOLDERS, '{{').split('/');
  return coversPath(segments.map((segment) => (isTemplate(segment) ? '+' : segment)).join('/'), path);
}

/** @param allowed what the template in the role's `field` yields: a name, a glob, or a list of them */
function nameRequests(isSsh: boolean, field: string, allowed: string): TrialQuestion['requests'] {
  const own = allowed.replace(/,.*/s, '').replaceAll('*', 'a').trim();
  const isForUser = field === 'allowed_users';
  const bodyFor = (name: string): object =>
    isSsh
      ? { public_key: SSH_KEY, valid_principals: name, cert_type: isForUser ? 'user' : 'host' }
      : { common_name: name, ttl: '1m' };
  return {
    'a certificate for its own name': bodyFor(own),
    ...(!isForUser && { 'a certificate for a subdomain': bodyFor(`a.${own}`) }),
  };
}
