import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Document, isMap, parse, visit } from 'yaml';
import * as z from 'zod';
import type { SimulatedHistory } from '../history/history.ts';
import type { Plant } from '../programs/bundle.ts';
import type { Violation } from './play.ts';

/** A violation, with a short history that leads, or once led, to it. */
export interface Case {
  readonly id: string;
  /** What goes wrong for a user. */
  readonly says: string;
  /** Of a known violation: the kinds of steps that it takes. Of a list among them, one is enough. */
  readonly needs?: readonly (string | readonly string[])[];
  /** Of a planted fault: the change of the product's source. */
  readonly plant?: Plant;
  readonly history: SimulatedHistory;
}

/** The faults that the product still has, those that it once had, and those that show what the checkers catch. */
export const LISTS = {
  known: join(import.meta.dirname, '../known-violations.yaml'),
  fixed: join(import.meta.dirname, '../fixed-violations.yaml'),
  planted: join(import.meta.dirname, '../planted-faults.yaml'),
} as const;

const limit = z.int().positive().optional();
const casesSchema = z.array(
  z.strictObject({
    id: z.string(),
    says: z.string(),
    needs: z.array(z.union([z.string(), z.array(z.string())])).optional(),
    plant: z.strictObject({ file: z.string(), replace: z.string(), with: z.string() }).optional(),
    history: z.strictObject({
      site: z.enum(['servers', 'kubernetes']),
      seed: z.int(),
      setup: z.strictObject({
        members: z.literal([1, 3]),
        retention: z.strictObject({
          maxCount: limit,
          maxAgeDays: limit,
          minAgeDays: limit,
          monthly: limit,
          keepLostForDays: limit,
        }),
        hasCopy: z.boolean(),
        isVersioned: z.boolean(),
        isPrepared: z.boolean(),
        isLarge: z.boolean(),
      }),
      steps: z.array(z.looseObject({ do: z.string() })),
    }),
  }),
);

/**
 * The cases in a file.
 * @throws if it has another form, naming the field
 */
export function readCases(path: string): Case[] {
  const { data, error } = casesSchema.safeParse(parse(readFileSync(path, 'utf8')) ?? []);
  if (error) throw new Error(`${path} is no list of cases:\n${z.prettifyError(error)}`);
  return data as Case[];
}

/**
 * Whether a known case excuses a violation: it has the same ID, and the steps that it needs came before. None does in
 * ordinary life.
 */
export function isKnown({ id, kinds, isOrdinary }: Violation, known: readonly Case[]): boolean {
  const hasHappened = (need: string | readonly string[]): boolean => [need].flat().some((kind) => kinds.includes(kind));
  return !isOrdinary && known.some((one) => one.id === id && one.needs?.every(hasHappened) === true);
}

/** Cases as YAML, with one line for each step. */
export function formatCases(cases: readonly Case[]): string {
  const document = new Document(cases, { aliasDuplicateObjects: false });
  visit(document, (_key, node) => {
    if (isMap(node) && (node.has('do') || node.has('members'))) node.flow = true;
  });
  return document.toString({ lineWidth: 0, singleQuote: true });
}

/** Those of some cases that play on a site, or all of them if none is given. */
export function casesOn(site: SimulatedHistory['site'] | undefined, cases: readonly Case[]): Case[] {
  return cases.filter(({ history }) => site === undefined || history.site === site);
}
