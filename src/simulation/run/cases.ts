import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Document, isMap, parse, visit } from 'yaml';
import * as z from 'zod';
import type { History } from '../history/history.ts';

/** A violation, with a short history that leads, or once led, to it. */
export interface Case {
  readonly id: string;
  /** What goes wrong for a user. */
  readonly says: string;
  readonly history: History;
}

/** The faults that the product still has, and those that it once had. */
export const LISTS = {
  known: join(import.meta.dirname, '../known-violations.yaml'),
  fixed: join(import.meta.dirname, '../fixed-violations.yaml'),
} as const;

const limit = z.int().positive().optional();
const casesSchema = z.array(
  z.strictObject({
    id: z.string(),
    says: z.string(),
    history: z.strictObject({
      site: z.enum(['servers', 'kubernetes']),
      seed: z.int(),
      setup: z.strictObject({
        members: z.literal([1, 3]),
        retention: z.strictObject({ maxCount: limit, maxAgeDays: limit, monthly: limit }),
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

/** Cases as YAML, with one line for each step. */
export function formatCases(cases: readonly Case[]): string {
  const document = new Document(cases, { aliasDuplicateObjects: false });
  visit(document, (_key, node) => {
    if (isMap(node) && (node.has('do') || node.has('members'))) node.flow = true;
  });
  return document.toString({ lineWidth: 0, singleQuote: true });
}
