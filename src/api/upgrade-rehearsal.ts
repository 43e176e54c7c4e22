/** The result of rehearsing an upgrade: the answers in which two servers differ on one backup. */
import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import { firstNames } from '../base/first-names.ts';
import { joinWords, toned, type Words } from '../base/words.ts';
import { knownName } from './schema.ts';
import { describeCause, type UpgradeCause } from './upgrade-causes.ts';

/** The kinds of differences with their labels. */
const DIFFERENCE_KINDS = {
  AccessGained: 'access gained',
  Broken: 'does not work',
  AccessLost: 'access lost',
  Changed: 'changed',
} as const;

type Kind = keyof typeof DIFFERENCE_KINDS;

const names = z.array(z.string()).readonly();

const differenceSchema = z.object({
  kind: knownName<Kind>(),
  /** What was asked about: the path of a rule as it is written, or a noun and a name. */
  subject: z.string(),
  /** For a field that has changed: its value in the old server. */
  before: z.string().optional(),
  /** What the new server does. */
  after: z.string(),
  /** The policies that have a say in it. */
  policies: names.optional(),
  /** The entities, roles and groups that it affects. A termination message has only the first of them. */
  who: names.optional(),
  /** How many entities, roles and groups it affects. */
  affected: z.int().min(0).optional(),
  /** Its cause, if that is a known one. */
  cause: knownName<UpgradeCause>().optional(),
  /** A request that shows it, if the subject is none: `LIST auth/approle/role`. */
  request: z.string().optional(),
});

/** One answer that differs. It has names, and no value of a secret. */
export type AnswerDifference = Readonly<z.output<typeof differenceSchema>>;

/** `upgradeRehearsal` of a report. */
export const upgradeRehearsalSchema = z.object({
  /** The backup that both servers have opened. */
  key: z.string(),
  /** Product and version of the old server. Missing if only the new one was asked. */
  from: z.string().optional(),
  to: z.string(),
  /** The answers that differ. A termination message may have only the first of them. */
  differences: z.array(differenceSchema).readonly(),
  /** How many answers differ. */
  count: z.int().min(0),
  /**
   * The differences that no real request can show, and the removed endpoints that only a wide rule allows. They are not
   * counted, and stop nothing.
   */
  notes: z.array(differenceSchema).readonly().optional(),
  /** Stands for both versions and all differences, with all who are affected. An acceptance names it. */
  digest: z.string().regex(/^[0-9a-f]+$/),
  /** How much was asked. */
  asked: z
    .object({
      parts: z.int(),
      items: z.int(),
      paths: z.int(),
      entities: z.int(),
      rules: z.int().optional(),
      ofRules: z.int().optional(),
    })
    .optional(),
  /** The questions that were left out for this backup. */
  leftOut: names.optional(),
  /** The questions that are never asked. */
  notAsked: names.optional(),
});

/** See {@link upgradeRehearsalSchema}. */
export type UpgradeRehearsal = Readonly<z.output<typeof upgradeRehearsalSchema>>;

/** The place of a difference in the order of harm. The listing of one folder comes last, since it shows only names. */
export function harmRank({ kind, cause }: AnswerDifference): number {
  if (cause === 'ListRule') return kind === 'AccessGained' ? 5 : 6;
  return cause === 'EndpointGone' ? 3 : { AccessGained: 0, Broken: 1, AccessLost: 2, Changed: 4 }[kind];
}

/** The most names of those affected in a line. */
export const MAX_NAMED_AFFECTED = 3;

/** A difference in one line. */
export function describeAnswerDifference(difference: AnswerDifference): string {
  const { kind, subject, before, after, request, policies = [], who = [], affected = who.length } = difference;
  const named = who.slice(0, MAX_NAMED_AFFECTED);
  const more = affected > named.length ? ` and ${affected - named.length} more` : '';
  return [
    `${DIFFERENCE_KINDS[kind]}: ${subject}: ${before === undefined ? after : `was ${before}, is ${after}`}`,
    ...(request === undefined ? [] : [`as in ${request}`]),
    ...(policies.length > 0 ? [`policy ${firstNames(policies, MAX_NAMED_AFFECTED)}`] : []),
    ...(affected > 0 ? [`affects ${named.join(', ')}${more}`] : []),
  ].join('; ');
}

/** The lines of one cause that fit a screen beside those of others. */
const MAX_LINES_OF_CAUSE = 4;

/**
 * The result for people, grouped by cause.
 * @param isWhole whether to list every difference and note, as the log of a Job does for an acceptance
 */
export function describeUpgradeRehearsal(result: UpgradeRehearsal, isWhole = false): Words {
  const { key, from, to, differences, notes = [], asked, leftOut = [], notAsked = [] } = result;
  const groups = Map.groupBy(differences, (each) =>
    each.cause === 'ListRule' ? each.cause : `${each.kind} ${each.cause ?? ''}`,
  );
  const gone = notes.filter(({ cause }) => cause === 'EndpointGone');
  const idle = notes.filter(({ cause }) => cause !== 'EndpointGone');
  const lines = [
    ...(differences.length === 0 ? [describeAllWell(from, { gone, idle })] : []),
    ...[...groups.values()].flatMap((group) => describeGroup(group, isWhole ? Infinity : MAX_LINES_OF_CAUSE)),
    ...describeNotes(idle, isWhole),
    ...describeGoneEndpoints(gone, isWhole ? Infinity : MAX_LINES_OF_CAUSE),
    ...(asked === undefined ? [] : [describeAsked(asked)]),
    ...leftOut.map((what) => `left out: ${what}`),
    ...notAsked.map((what) => `not asked: ${what}`),
  ];
  const heading = from === undefined ? `Rehearsed only ${to}` : `Rehearsed the upgrade from ${from} to ${to}`;
  return joinWords([`${heading}: ${key}`, ...lines], '\n  ');
}

function describeAllWell(from: string | undefined, notes: Record<'gone' | 'idle', readonly unknown[]>): string {
  if (from === undefined) return 'its mounts and policies work';
  const where = notes.idle.length > 0 ? ' in a real request' : '';
  return `no answer differs${where}${notes.gone.length > 0 ? ', but some endpoints are gone' : ''}`;
}

const IN_JSON = '--output json lists them';

function describeGroup(group: readonly AnswerDifference[], most: number): Words[] {
  const gained = group.filter(({ kind }) => kind === 'AccessGained').length;
  const [first] = group;
  const heading = `only listing changes: ${gained} folders can now be listed, ${group.length - gained} no longer`;
  const cause = first && describeCause(first);
  return [
    ...(first?.cause === 'ListRule' && group.length > 1 ? [heading] : []),
    ...firstLines(group, most, (each) =>
      toned(each.kind === 'AccessGained' ? 'bad' : 'warning', describeAnswerDifference(each)),
    ),
    ...(cause === undefined ? [] : [`  ${cause}`]),
  ];
}

function describeNotes(notes: readonly AnswerDifference[], isWhole: boolean): string[] {
  if (isWhole) return notes.map((note) => `stops nothing: ${describeAnswerDifference(note)}`);
  const which = 'where nothing is mounted or stored';
  return notes.length === 0 ? [] : [`stops nothing: changes at ${notes.length} paths ${which}: ${IN_JSON}`];
}

/** The removed endpoints that a rule allows among others. The narrowest rules come first, since they suggest a use. */
function describeGoneEndpoints(notes: readonly AnswerDifference[], most: number): Words[] {
  const sorted = notes.toSorted((one, other) => other.subject.length - one.subject.length);
  return firstLines(sorted, most, ({ subject, after, policies = [] }) => {
    const named = firstNames(policies, MAX_NAMED_AFFECTED);
    return `check that no client needs these of ${subject}: ${after}; policy ${named}`;
  });
}

/** A line for each of the first differences, and one that counts the others. */
function firstLines(all: readonly AnswerDifference[], most: number, line: (each: AnswerDifference) => Words): Words[] {
  return [
    ...all.slice(0, most).map(line),
    ...(all.length > most ? [`  and ${all.length - most} more: ${IN_JSON}`] : []),
  ];
}

function describeAsked({ parts, items, paths, rules, ofRules }: NonNullable<UpgradeRehearsal['asked']>): string {
  return [
    `asked: ${parts} mounts and policies`,
    `${items} keys, roles and identities`,
    `access to ${paths} paths`,
    ...(rules === undefined ? [] : [`${rules} of ${ofRules ?? rules} rules`]),
  ].join('; ');
}

/** The failure of a result that has differences. */
export function differingAnswers({ from = '', to, count }: UpgradeRehearsal): Failure | undefined {
  if (count === 0) return undefined;
  return new Failure(
    'answers-differ',
    `${count === 1 ? '1 answer differs' : `${count} answers differ`} between ${from} and ${to}`,
    {
      hint: 'Correct what is due before the upgrade, make a new backup, and rehearse again.',
    },
  );
}
