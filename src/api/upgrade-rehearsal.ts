/** The result of rehearsing an upgrade: the answers in which two servers differ on one backup. */
import * as z from 'zod';
import { Failure } from '../base/failure.ts';
import { joinWords, toned, type Words } from '../base/words.ts';
import { knownName } from './schema.ts';

/** The kinds of differences with their labels, in the order in which they are listed. */
export const DIFFERENCE_KINDS = {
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
  /** Stands for both versions and all differences, with all who are affected. An acceptance names it. */
  digest: z.string().regex(/^[0-9a-f]+$/),
  /** How much was asked. */
  asked: z.object({ parts: z.int(), items: z.int(), paths: z.int(), entities: z.int() }).optional(),
  /** The questions that were left out for this backup. */
  leftOut: names.optional(),
  /** The questions that are never asked. */
  notAsked: names.optional(),
});

/** See {@link upgradeRehearsalSchema}. */
export type UpgradeRehearsal = Readonly<z.output<typeof upgradeRehearsalSchema>>;

/** The most names of those affected in a line. */
export const MAX_NAMED_AFFECTED = 3;

/** A difference in one line. */
export function describeAnswerDifference(difference: AnswerDifference): string {
  const { kind, subject, before, after, policies = [], who = [], affected = who.length } = difference;
  const named = who.slice(0, MAX_NAMED_AFFECTED);
  const more = affected > named.length ? ` and ${affected - named.length} more` : '';
  return [
    `${labelOf(kind)}: ${subject}: ${before === undefined ? after : `was ${before}, is ${after}`}`,
    ...(policies.length > 0 ? [`policy ${policies.join(', ')}`] : []),
    ...(affected > 0 ? [`affects ${named.join(', ')}${more}`] : []),
  ].join('; ');
}

/** The label of a kind of difference, or the kind itself if it is unknown: a later executor may report other kinds. */
function labelOf(kind: string): string {
  return Object.hasOwn(DIFFERENCE_KINDS, kind) ? DIFFERENCE_KINDS[kind as Kind] : kind;
}

/** The whole result for people. */
export function describeUpgradeRehearsal(result: UpgradeRehearsal): Words {
  const { key, from, to, differences, asked, leftOut = [], notAsked = [] } = result;
  const allWell = from === undefined ? 'its mounts and policies work' : 'no answer differs';
  const lines = [
    ...(differences.length === 0 ? [allWell] : []),
    ...differences.map((each) =>
      toned(each.kind === 'AccessGained' ? 'bad' : 'warning', describeAnswerDifference(each)),
    ),
    ...(asked === undefined
      ? []
      : [
          `asked: ${asked.parts} mounts and policies; ${asked.items} keys, roles and identities; ` +
            `access to ${asked.paths} paths`,
        ]),
    ...leftOut.map((what) => `left out: ${what}`),
    ...notAsked.map((what) => `not asked: ${what}`),
  ];
  const heading = from === undefined ? `Rehearsed only ${to}` : `Rehearsed the upgrade from ${from} to ${to}`;
  return joinWords([`${heading}: ${key}`, ...lines], '\n  ');
}

/** The failure of a result that has differences. */
export function differingAnswers({ from = '', to, count }: UpgradeRehearsal): Failure | undefined {
  if (count === 0) return undefined;
  return new Failure(
    'answers-differ',
    `${count === 1 ? '1 answer differs' : `${count} answers differ`} between ${from} and ${to}`,
    {
      hint: 'Correct the causes on the servers, make a new backup, and rehearse again before you upgrade.',
    },
  );
}
