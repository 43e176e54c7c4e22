/**
 * Accounts for each rule of each policy: it is asked, or named here. The count starts from the policies, and not from
 * the questions, so a gap in choosing those shows by itself.
 */
import { firstNames } from '../base/first-names.ts';
import { policiesAmong, type PolicyRule } from '../policies/policy-rules.ts';
import { allowedIn } from './access-question.ts';
import { isTemplate } from './entities.ts';
import type { FirstInterview } from './interview.ts';

const MAX_NAMED_POLICIES = 5;
/** Matches a template with a value that each login sets anew, from a claim of its token. */
const FROM_CLAIM = /\{\{\s*identity\.entity\.aliases\.auth_(jwt|oidc)_[^.]+\.metadata\./;

/** How many rules the old server has answered for, and what it has left open, in words. */
export function accountForRules({
  rules: byPolicy,
  paths,
  trials,
  access,
}: Pick<FirstInterview, 'rules' | 'paths' | 'trials' | 'access'>): {
  readonly asked: number;
  readonly total: number;
  readonly leftOut: string[];
} {
  const rules = [...byPolicy.values()].flat();
  const answered = paths.filter((question) => allowedIn(access.get(question)) !== undefined);
  const asked = new Set(answered.flatMap((question) => question.rules.map(({ rule }) => rule)));
  const open = rules.filter((rule) => !asked.has(rule));
  const fields = [...new Set(rules.flatMap(({ otherFields }) => otherFields))].sort();
  const shownNothing = trials.filter((trial) => trial.template && allowedIn(access.get(trial))?.length === 0);
  const leftOut = [
    ...named(
      open.filter(({ pattern }) => isTemplate(pattern)),
      (which) => `${which}: no entity was asked with that template`,
    ),
    ...named(
      open.filter(({ pattern }) => !isTemplate(pattern)),
      (which) => `${which}: no question was answered there`,
    ),
    ...named(
      [...asked].filter(({ pattern }) => FROM_CLAIM.test(pattern)),
      (which) => `${which} with other claims than at each entity's last login`,
    ),
    ...fields.flatMap((field) =>
      named(
        rules.filter(({ otherFields }) => otherFields.includes(field)),
        (which) => `${field} in ${which}`,
      ),
    ),
    ...new Set(shownNothing.map(({ subject }) => `a template of ${subject}: the old server has refused its trial`)),
  ];
  return { asked: asked.size, total: rules.length, leftOut };
}

function named(rules: readonly PolicyRule[], line: (which: string) => string): string[] {
  if (rules.length === 0) return [];
  const policies = firstNames(policiesAmong(rules), MAX_NAMED_POLICIES);
  return [line(`${rules.length === 1 ? '1 rule' : `${rules.length} rules`} of ${policies}`)];
}
