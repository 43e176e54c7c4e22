/** Compares the answers of two servers. What only the new one has, such as a built-in mount, is no difference. */
import type { PartFault } from '../api/faults.ts';
import { type AnswerDifference, DIFFERENCE_KINDS } from '../api/upgrade-rehearsal.ts';
import { printable } from '../base/layout.ts';
import type { AccessAnswer, AccessQuestion } from './access-question.ts';
import { stringsIn } from './ask.ts';
import { type Caller, holdersOf } from './callers.ts';
import { type CheckedPart, isWorking } from './check-parts.ts';
import { type FirstInterview, POLICIES_OF_THE_SERVER, type ServerAnswers } from './interview.ts';
import { labelOfItem, type StoredItem } from './stored-items.ts';

/**
 * All differences, with gained access first. The same answers always give the same list.
 * @param faults of the new server. They count even if the old one has them too, since the live servers may not
 * @param answers undefined if the old server was not asked
 */
export function findAnswerDifferences(
  faults: readonly PartFault[],
  answers: { readonly before: FirstInterview; readonly after: ServerAnswers } | undefined,
): AnswerDifference[] {
  const broken = faults.map((fault) => brokenPart(fault, answers?.before));
  if (answers === undefined) return merged(broken);
  const { before, after } = answers;
  const parts = new Map(after.parts.map((part) => [subjectOf(part), part]));
  const items = new Map(after.items.map((item) => [item.path, item]));
  const labels = new Map(before.items.map((item) => [item.name, labelOfItem(item)]));
  return merged([
    ...broken,
    ...before.parts.filter(isWorking).flatMap((part) => ofPart(part, parts.get(subjectOf(part)), before)),
    ...before.items.flatMap((item) => ofItem(item, items.get(item.path) ?? item, labels)),
    ...[...after.access].flatMap(([question, answer]) => ofAccess(question, before.access.get(question), answer)),
  ]);
}

/** The questions that the old server has not answered, in words. */
export function unansweredBy({ access }: ServerAnswers): string[] {
  const problems = [...access.values()].flatMap((answer) => ('problem' in answer ? answer.problem : []));
  return [...Map.groupBy(problems, String)].map(([problem, { length }]) => `${length} questions of access: ${problem}`);
}

const subjectOf = ({ kind, name }: CheckedPart): string => `${kind} ${name}`;
const labelsOf = (callers: readonly Caller[]): string[] => callers.map(({ label }) => label);

function brokenPart(fault: PartFault, { parts = [], callers = [] }: Partial<FirstInterview> = {}): AnswerDifference {
  const subject = subjectOf(fault);
  const wasBroken = parts.some((part) => part.problem !== undefined && subjectOf(part) === subject);
  return {
    kind: 'Broken',
    subject,
    after: wasBroken ? `${fault.problem} (nor did it in the old sandbox)` : fault.problem,
    who: fault.kind === 'policy' ? labelsOf(holdersOf(callers, [fault.name])) : [],
  };
}

function ofPart(part: CheckedPart, now: CheckedPart | undefined, before: FirstInterview): AnswerDifference[] {
  const { policy } = part;
  if (policy !== undefined && POLICIES_OF_THE_SERVER.includes(policy.name)) return [];
  if (now === undefined) return [brokenPart({ ...part, problem: 'it is missing' }, before)];
  const problem = now.excuse === 'ExternalPlugin' ? 'it needs an external plugin' : now.problem;
  if (problem !== undefined) return [brokenPart({ ...part, problem }, before)];
  if (policy?.text === now.policy?.text) return [];
  const who = labelsOf(holdersOf(before.callers, [part.name]));
  return [{ kind: 'Changed', subject: subjectOf(part), after: 'it has another text', who }];
}

/** @param labels of entities and groups, by their IDs */
function ofItem(item: StoredItem, now: StoredItem, labels: ReadonlyMap<string, string>): AnswerDifference[] {
  const subject = labelOfItem(item);
  if (now.problem !== undefined) return [{ kind: 'Broken', subject, after: now.problem }];
  return item.kind.compared.flatMap((field): AnswerDifference[] => {
    const [before, after] = [item.fields[field], now.fields[field]];
    // An old version lacks the fields that came later.
    if (before === undefined || shown(before) === shown(after)) return [];
    if (!field.startsWith('member_'))
      return [{ kind: 'Changed', subject: `${field} of ${subject}`, before: shown(before), after: shown(after) }];
    const [members, membersNow] = [new Set(stringsIn(before)), new Set(stringsIn(after))];
    const policies = stringsIn(item.fields.policies).map((name) => item.mount.namespace + name);
    const named = (ids: ReadonlySet<string>): string[] => [...ids].map((id) => labels.get(id) ?? id);
    return [
      { kind: 'AccessGained' as const, after: 'it has new members', who: named(membersNow.difference(members)) },
      { kind: 'AccessLost' as const, after: 'it has lost members', who: named(members.difference(membersNow)) },
    ].flatMap((change) => (change.who.length === 0 ? [] : { ...change, subject, policies }));
  });
}

function shown(value: unknown): string {
  return [value ?? []].flat().map(String).sort().join(', ') || 'none';
}

function ofAccess(question: AccessQuestion, before: AccessAnswer | undefined, after: AccessAnswer): AnswerDifference[] {
  if (before === undefined || 'problem' in before) return [];
  const { subject, policies, who } = question;
  if ('problem' in after) return [{ kind: 'Broken', subject: 'tokens', after: after.problem, who: labelsOf(who) }];
  const change = (kind: AnswerDifference['kind'], verb: string, what: readonly string[]): AnswerDifference[] =>
    what.length === 0 ? [] : [{ kind, subject, after: `${verb} ${what.join(', ')}`, policies, who: labelsOf(who) }];
  const gained = after.allowed.filter((each) => !before.allowed.includes(each));
  const lost = before.allowed.filter((each) => !after.allowed.includes(each));
  return [...change('AccessGained', 'now allows', gained), ...change('AccessLost', 'now denies', lost)];
}

/** Joins the differences that are equal but for who is affected, and sorts them. */
function merged(differences: readonly AnswerDifference[]): AnswerDifference[] {
  const byKey = new Map<string, { readonly first: AnswerDifference; readonly who: Set<string> }>();
  for (const difference of differences.map(asPrintable)) {
    const { kind, subject, before, after, policies, who = [] } = difference;
    const key = JSON.stringify([Object.keys(DIFFERENCE_KINDS).indexOf(kind), subject, before, after, policies]);
    const known = byKey.get(key) ?? { first: difference, who: new Set() };
    for (const label of who) known.who.add(printable(label));
    byKey.set(key, known);
  }
  return [...byKey]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([, { first, who }]) => ({ ...first, who: [...who].sort(), affected: who.size }));
}

function asPrintable({ kind, subject, before, after, policies = [], who }: AnswerDifference): AnswerDifference {
  const texts = { subject: printable(subject), before: before && printable(before), after: printable(after) };
  return { kind, ...texts, policies: policies.map(printable), who };
}
