/** The differences in who may do what, each with its cause if that is a known one. */
import type { AnswerDifference } from '../api/upgrade-rehearsal.ts';
import { patternOfSample } from '../policies/path-patterns.ts';
import { isDefaultPolicy, policiesAmong } from '../policies/policy-rules.ts';
import {
  type AccessAnswer,
  type AccessQuestion,
  allowedIn,
  type PathQuestion,
  problemIn,
  type TrialQuestion,
} from './access-question.ts';
import { OF_FOLDERS } from './ask-access.ts';
import { labelsAmong, type TokenRecipe } from './callers.ts';
import { hasField } from './endpoints.ts';
import type { FirstInterview, SecondInterview } from './interview.ts';
import type { RealEffect } from './real-effects.ts';
import { AS_LIST } from './trial-questions.ts';

/** A difference whose `changes` can be joined with those of others. Its `after` is only the verb. */
export interface OpenDifference extends AnswerDifference {
  readonly changes?: readonly string[];
}

type Found = Record<'differences' | 'notes', OpenDifference[]>;
type Explanation = Pick<AnswerDifference, 'subject' | 'policies' | 'cause' | 'request'>;
/** Whether only the new server has an option with this name, in any mount or in those of one type. */
type IsNew = (option: string, type?: string) => boolean;

/** Compares the answers about access. A change that no real request can show is a note. */
export function findAccessDifferences(before: FirstInterview, after: SecondInterview): Found {
  const options = new Map<string, boolean>();
  const isNew: IsNew = (option, type) => {
    const key = `${option} ${type ?? ''}`;
    if (!options.has(key))
      options.set(key, hasField(after.endpoints, option, type) && !hasField(before.endpoints, option, type));
    return options.get(key) === true;
  };
  const refused = refusedTemplates(before, after);
  const refusedTokens = new Set<TokenRecipe>(refused.flatMap(({ who }) => who));
  const isRefusedToo = (question: AccessQuestion): boolean =>
    refusedTokens.has(question.asker) && problemIn(after.access.get(question)) !== undefined;
  const all = [...before.paths, ...before.trials]
    .filter((question) => !isRefusedToo(question))
    .map((question) =>
      compare(question, [before.access.get(question), after.access.get(question)], after.effects.get(question), isNew),
    );
  const cause = isNew('allow_slashes_in_identity_templates') ? 'TemplateRefusedWithoutOption' : 'TemplateRefused';
  return {
    differences: [
      ...refused.map(
        (question) => ({ ...brokenTokens(question, problemIn(after.access.get(question))), cause }) as const,
      ),
      ...all.flatMap(({ differences }) => differences),
    ],
    notes: all.flatMap(({ notes }) => notes),
  };
}

/** The questions about a template that yields `/`, `+` or `*`, for whose token only the new server has an error. */
function refusedTemplates(before: FirstInterview, after: SecondInterview): PathQuestion[] {
  return before.paths.filter(
    (question) =>
      question.rules.some(({ shape = '' }) => /[/+*]/.test(shape)) &&
      allowedIn(before.access.get(question)) !== undefined &&
      problemIn(after.access.get(question)) !== undefined,
  );
}

function brokenTokens({ who }: AccessQuestion, problem = ''): OpenDifference {
  return { kind: 'Broken', subject: 'tokens', after: problem, who: labelsAmong(who) };
}

function compare(
  question: PathQuestion | TrialQuestion,
  [was, is]: readonly (AccessAnswer | undefined)[],
  effect: RealEffect | undefined,
  isNew: IsNew,
): Found {
  if (was === undefined || is === undefined || 'problem' in was) return { differences: [], notes: [] };
  if ('problem' in is) return { differences: [brokenTokens(question, is.problem)], notes: [] };
  const explain = (changes: readonly string[]): Explanation => {
    if (!('rules' in question)) return explainTrial(question, changes, isNew);
    if (is.isLowercased === true && was.isLowercased !== true)
      return { subject: question.subject, policies: question.policies, cause: 'NameCase' };
    return explainPath(question, changes, effect, isNew);
  };
  const { gained, lost } = changesOf(question, was.allowed, is.allowed);
  const idle = [...(effect?.idle ?? []), ...(isOwnEntityByName(question) ? lost : [])];
  const describe = (kept: (changes: readonly string[]) => string[]): OpenDifference[] =>
    [
      { kind: 'AccessGained' as const, after: 'now allows', changes: kept(gained) },
      { kind: 'AccessLost' as const, after: 'now denies', changes: kept(lost) },
    ].flatMap((each) =>
      each.changes.length === 0 ? [] : { ...each, ...explain(each.changes), who: labelsAmong(question.who) },
    );
  return {
    differences: describe((changes) => without(changes, idle)),
    notes: describe((changes) => changes.filter((change) => idle.includes(change))),
  };
}

function changesOf(
  question: PathQuestion | TrialQuestion,
  was: readonly string[],
  is: readonly string[],
): Record<'gained' | 'lost', string[]> {
  const added = without(is, was);
  const removed = without(was, is);
  // Where a rule with limits no longer applies, its callers may do more.
  const isOfLimits = !('rules' in question) && question.limits?.areOwn === true;
  return isOfLimits ? { gained: removed, lost: added } : { gained: added, lost: removed };
}

const without = (all: readonly string[], others: readonly string[]): string[] =>
  all.filter((each) => !others.includes(each));

/** Whether a question is about the rule of `default` that lets an entity read itself, which it also can by its ID. */
function isOwnEntityByName({ subject, policies }: AccessQuestion): boolean {
  return subject.endsWith('identity/entity/name/{{identity.entity.name}}') && policies.some(isDefaultPolicy);
}

function explainPath(
  question: PathQuestion,
  changes: readonly string[],
  effect: RealEffect | undefined,
  isNew: IsNew,
): Explanation {
  const { subject, policies, rules, path } = question;
  for (const { rule, shape = '' } of rules.toReversed()) {
    const cause = causeInTemplate(shape, isNew);
    if (cause !== undefined) return { subject: rule.pattern, policies: [rule.policy], cause };
  }
  const atEdge = rules.filter(({ isAtEdge }) => isAtEdge).map(({ rule }) => rule);
  if (atEdge.length === 0 || without(changes, OF_FOLDERS).length > 0) return { subject, policies };
  const ofList = { policies: policiesAmong(atEdge), cause: 'ListRule' as const };
  // The path has the values of a template, which are not shown.
  if (rules.some(({ shape }) => shape !== undefined)) return { ...ofList, subject: folderOf(subject) };
  const request = effect?.folder && `${changes.includes('list') ? 'LIST' : 'SCAN'} ${effect.folder}`;
  return { ...ofList, subject: `${patternOfSample(path)}/`, request };
}

const folderOf = (pattern: string): string => `${pattern.replace(/\/[*+]?$/, '')}/`;

function causeInTemplate(shape: string, isNew: IsNew): AnswerDifference['cause'] {
  const isOfSlash = shape.includes('/') && isNew('allow_slashes_in_identity_templates');
  const hasWildcard = /[+*]/.test(shape);
  if (hasWildcard && isNew('allow_wildcards_in_identity_templates'))
    return isOfSlash ? 'TemplateSlashAndWildcard' : 'TemplateWildcard';
  if (isOfSlash) return 'TemplateSlash';
  return hasWildcard ? 'TemplateValue' : undefined;
}

function explainTrial(
  { subject, policies, template, parameter, limits }: TrialQuestion,
  changes: readonly string[],
  isNew: IsNew,
): Explanation {
  if (limits !== undefined) return { subject, policies, cause: causeInTemplate(limits.shape, isNew) };
  const { shape = '', type } = template ?? {};
  const causes = [
    ['ParameterList', parameter !== undefined && without(changes, AS_LIST).length === 0],
    ['CertificateComma', shape.includes(',') && isNew('allow_commas_in_identity_templates', type)],
    ['CertificateGlob', shape.includes('*') && isNew('allow_globs_in_identity_templates', type)],
    ['CertificateWildcard', shape.includes('*') && isNew('allow_wildcards_in_identity_templates', type)],
  ] as const;
  return { subject, policies, cause: causes.find(([, applies]) => applies)?.[0] };
}
