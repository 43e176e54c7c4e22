/** Compares the answers of two servers. What only the new one has, such as a built-in mount, is no difference. */
import type { PartFault } from '../api/faults.ts';
import { type AnswerDifference, harmRank } from '../api/upgrade-rehearsal.ts';
import { printable } from '../base/layout.ts';
import { findAccessDifferences, type OpenDifference } from './access-differences.ts';
import { problemIn } from './access-question.ts';
import { stringsIn } from './ask.ts';
import { holdersOf, labelsAmong } from './callers.ts';
import { type CheckedPart, isWorking } from './check-parts.ts';
import { labelOfIdentity } from './entities.ts';
import { findGoneEndpoints } from './gone-endpoints.ts';
import type { StoredSettings } from './gone-settings.ts';
import { type FirstInterview, POLICIES_OF_THE_SERVER, type SecondInterview, type ServerAnswers } from './interview.ts';
import { labelOfItem, type StoredItem } from './stored-items.ts';

/**
 * All differences, the most harmful first, and those that no real request can show. The same answers always give the
 * same lists.
 * @param faults of the new server. They count even if the old one has them too, since the live servers may not
 * @param answers undefined if the old server was not asked
 */
export function findAnswerDifferences(
  faults: readonly PartFault[],
  answers: { readonly before: FirstInterview; readonly after: SecondInterview } | undefined,
): Record<'differences' | 'notes', AnswerDifference[]> {
  const broken = faults.map((fault) => brokenPart(fault, answers?.before));
  if (answers === undefined) return { differences: merged(broken), notes: [] };
  const { before, after } = answers;
  const parts = new Map(after.parts.map((part) => [subjectOf(part), part]));
  const items = new Map(after.items.map((item) => [item.path, item]));
  const byName = new Map(before.items.map((item) => [item.name, item]));
  const found = [findAccessDifferences(before, after), findGoneEndpoints(before, after.removed)];
  const differences = merged([
    ...broken,
    ...before.parts.filter(isWorking).flatMap((part) => ofPart(part, parts.get(subjectOf(part)), before)),
    ...before.items.flatMap((item) => ofItem(item, items.get(item.path) ?? item, byName)),
    ...after.goneSettings.flatMap(ofGoneSettings),
    ...found.flatMap((each) => each.differences),
  ]);
  const counted = new Set(differences.map(({ kind, subject }) => kind + subject));
  const notes = merged(found.flatMap((each) => each.notes)).filter(({ kind, subject }) => !counted.has(kind + subject));
  return { differences, notes };
}

/** The questions that the old server has not answered, in words. */
export function unansweredBy({ access }: ServerAnswers): string[] {
  const problems = [...access.values()].flatMap((answer) => problemIn(answer) ?? []);
  return [...Map.groupBy(problems, String)].map(([problem, { length }]) => `${length} questions of access: ${problem}`);
}

const subjectOf = ({ kind, name }: CheckedPart): string => `${kind} ${name}`;

/** The causes of parts that do not work, by their kinds. */
const CAUSES: Readonly<Partial<Record<PartFault['kind'], AnswerDifference['cause']>>> = {
  policy: 'PolicyText',
  'secrets engine': 'PluginMissing',
  'auth method': 'PluginMissing',
  'database connection': 'PluginMissing',
};

function brokenPart(fault: PartFault, { parts = [], callers = [] }: Partial<FirstInterview> = {}): AnswerDifference {
  const subject = subjectOf(fault);
  const wasBroken = parts.some((part) => part.problem !== undefined && subjectOf(part) === subject);
  return {
    kind: 'Broken',
    cause: CAUSES[fault.kind],
    subject,
    after: wasBroken ? `${fault.problem} (nor did it in the old sandbox)` : fault.problem,
    who: fault.kind === 'policy' ? labelsAmong(holdersOf(callers, [fault.name])) : [],
  };
}

function ofPart(part: CheckedPart, now: CheckedPart | undefined, before: FirstInterview): AnswerDifference[] {
  const { policy } = part;
  if (policy !== undefined && POLICIES_OF_THE_SERVER.includes(policy.name)) return [];
  if (now === undefined) return [brokenPart({ ...part, problem: 'it is missing' }, before)];
  const problem = now.excuse === 'ExternalPlugin' ? 'it needs an external plugin' : now.problem;
  if (problem !== undefined) return [brokenPart({ ...part, problem }, before)];
  if (policy?.text === now.policy?.text) return [];
  const who = labelsAmong(holdersOf(before.callers, [part.name]));
  return [{ kind: 'Changed', subject: subjectOf(part), after: 'it has another text', who }];
}

/** @param byName has entities and groups under their IDs */
function ofItem(item: StoredItem, now: StoredItem, byName: ReadonlyMap<string, StoredItem>): AnswerDifference[] {
  const subject = labelOfItem(item);
  if (now.problem !== undefined) return [{ kind: 'Broken', subject, after: now.problem }];
  return item.kind.compared.flatMap((field): AnswerDifference[] => {
    const before = item.fields[field];
    const after = now.fields[field];
    // An old version lacks the fields that came later.
    if (before === undefined || shown(before) === shown(after)) return [];
    if (!field.startsWith('member_'))
      return [{ kind: 'Changed', subject: `${field} of ${subject}`, before: shown(before), after: shown(after) }];
    const members = new Set(stringsIn(before));
    const membersNow = new Set(stringsIn(after));
    const policies = stringsIn(item.fields.policies).map((name) => item.mount.namespace + name);
    const named = (ids: ReadonlySet<string>): string[] =>
      [...ids].map((id) => {
        const member = byName.get(id);
        return member === undefined ? id : labelOfIdentity(member);
      });
    return [
      { kind: 'AccessGained' as const, after: 'it has new members', who: named(membersNow.difference(members)) },
      { kind: 'AccessLost' as const, after: 'it has lost members', who: named(members.difference(membersNow)) },
    ].flatMap((change) => (change.who.length === 0 ? [] : { ...change, subject, policies }));
  });
}

function ofGoneSettings({ path, fields }: StoredSettings): AnswerDifference[] {
  return fields.map((field) => ({
    kind: 'Changed',
    cause: field === 'rotation_schedule' ? 'ScheduleGone' : 'SettingGone',
    subject: `${field} of ${path}`,
    after: 'the new version ignores it',
  }));
}

function shown(value: unknown): string {
  return [value ?? []].flat().map(String).sort().join(', ') || 'none';
}

/** Joins the differences of one subject and cause, whatever other policies stand beside them, and sorts them. */
function merged(differences: readonly OpenDifference[]): AnswerDifference[] {
  const keyOf = ({ kind, cause, subject, before, after }: AnswerDifference): string =>
    JSON.stringify([kind, cause, subject, before, after]);
  const all = [...Map.groupBy(differences, keyOf).values()].flatMap((alike) => {
    const union = (field: 'changes' | 'policies' | 'who'): string[] =>
      [...new Set(alike.flatMap((each) => each[field] ?? []))].map(printable).sort();
    const [request] = alike.flatMap((each) => each.request ?? []).sort();
    const who = union('who');
    return alike.slice(0, 1).map(({ kind, cause, subject, before, after }) => ({
      kind,
      subject: printable(subject),
      before: before && printable(before),
      after: printable(`${after} ${union('changes').join(', ')}`.trimEnd()),
      policies: union('policies'),
      who,
      affected: who.length,
      cause,
      request: request && printable(request),
    }));
  });
  const text = (one: string, other: string): number => Number(one > other) - Number(one < other);
  return all.sort(
    (one, other) =>
      harmRank(one) - harmRank(other) ||
      text(one.cause ?? '', other.cause ?? '') ||
      other.affected - one.affected ||
      text(keyOf(one), keyOf(other)),
  );
}
