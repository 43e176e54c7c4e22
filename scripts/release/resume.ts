import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { parseJson } from '../../src/base/json.ts';

/** The journal of a candidate's tests, in its folder. Its first line names their subject. */
export const JOURNAL_FILE = 'journal.jsonl';

/** The state of all that the result of a test depends on, by the words for it. */
export type Subject = Readonly<Record<string, string>>;

/** A journal that a run can continue. */
export interface OpenJournal {
  readonly journal: string;
  /** What differs from the last run, whose results are therefore gone. */
  readonly changed: readonly string[];
}

/** Opens the journal in a candidate's folder, and empties it unless it is of the same subject. */
export async function openJournal(folder: string, subject: Subject): Promise<OpenJournal> {
  const journal = join(folder, JOURNAL_FILE);
  const [first = ''] = (await readFile(journal, 'utf8').catch(() => '')).split('\n');
  const earlier = z.record(z.string(), z.string()).safeParse(parseJson(first)).data;
  const changed = Object.keys(subject).filter((part) => earlier?.[part] !== subject[part]);
  if (changed.length > 0) await writeFile(journal, JSON.stringify(subject));
  return { journal, changed: earlier === undefined ? [] : changed };
}
