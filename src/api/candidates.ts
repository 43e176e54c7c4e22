/**
 * The backups between which a person has to choose. The executor finds them, and every program shows them in the same
 * way.
 */
import * as z from 'zod';
import { ageOf } from '../base/age.ts';
import { firstNames } from '../base/first-names.ts';
import { printable } from '../base/layout.ts';
import { formatTime } from '../base/units.ts';
import { joinWords, paragraph, type Words } from '../base/words.ts';

const candidateSchema = z.object({
  key: z.string().describe('Object key of the backup.'),
  id: z.string().optional().describe('Its short ID, if it is in the folder of the cluster.'),
  time: z.string().meta({ format: 'date-time' }).optional().describe('When it was started.'),
  servers: z.array(z.string()).optional().describe('Node IDs of the servers that it is a backup of.'),
  address: z.string().optional().describe('Address of the server that sent it.'),
  about: z.string().describe('Why it may be the right backup.'),
  loses: z.array(z.string()).describe('What choosing it loses, compared with the other candidates.'),
});

/** The fields of a report or a status that offer a choice. */
export const choiceSchema = z.object({
  candidates: z.array(candidateSchema).optional().describe('The backups to choose from, newest first.'),
  moreCandidates: z.int().min(0).optional().describe('Number of further candidates that did not fit.'),
});

/** A backup that may be the right one. */
export type Candidate = z.output<typeof candidateSchema>;
/** See {@link choiceSchema}. */
export type Choice = z.output<typeof choiceSchema>;

/** How `about` begins for the backup that `latest` would be. */
export const IS_LATEST = 'what latest means';

/** How a program shows a choice. */
export interface ChoiceView {
  /** The time from which ages are counted. Absent for a text that is stored, in which an age would go out of date. */
  readonly now?: Date | undefined;
  /** The complete command that chooses a candidate; undefined if there is none. */
  readonly commandFor: (candidate: Candidate) => string | undefined;
  /** Whether the choice is for a partial restore. What a candidate loses holds only for a whole one. */
  readonly isPartial?: boolean;
  /** A remark on the servers of a candidate, such as whether they are the reader's. */
  readonly remarkOn?: (candidate: Candidate) => string | undefined;
  /** The command that shows all candidates, if some did not fit. */
  readonly listCommand?: string | undefined;
}

/** Servers that are named for one candidate. */
const NAMED_SERVERS = 5;

/** The facts about a candidate, each after its label. The label of the first is the name of the backup. */
export function candidateFacts(candidate: Candidate, now?: Date): [label: string, text: string][] {
  const { key, id = key, time, servers, address, about, loses } = candidate;
  const made = time === undefined ? 'its time is not known' : `made ${formatTime(new Date(time))}`;
  const where = [servers && firstNames(servers, NAMED_SERVERS), address && `read from ${address}`];
  const facts: [string, string][] = [
    [id, made + describeAge(time, now)],
    ['Is', about],
    ['Servers', where.filter(Boolean).join('; ') || 'not recorded'],
    ...loses.map((each): [string, string] => ['Loses', each]),
  ];
  return facts.map(([label, text]) => [printable(label), printable(text)]);
}

function describeAge(time: string | undefined, now: Date | undefined): string {
  if (time === undefined || now === undefined) return '';
  return Date.parse(time) > now.getTime() + 60_000 ? ', which is in the future' : `, ${ageOf(time, now)} ago`;
}

/** A block of lines for each candidate, which ends with its command. */
export function describeChoice({ candidates = [], moreCandidates = 0 }: Choice, view: ChoiceView): Words {
  // A partial restore is for what was lost, and the latest backup is in doubt because it may lack that.
  const rank = ({ about }: Candidate): number => Number(view.isPartial === true && about.startsWith(IS_LATEST));
  const ordered = candidates.toSorted((a, b) => rank(a) - rank(b));
  const blocks = ordered.map((candidate) => {
    const [heading = [], ...facts] = candidateFacts(view.isPartial ? { ...candidate, loses: [] } : candidate, view.now);
    const remark = view.remarkOn?.(candidate);
    const lines = facts.map(([label, text]) =>
      paragraph(`  ${label.padEnd(9)}`, label === 'Servers' && remark ? `${text}, ${remark}` : text),
    );
    const command = view.commandFor(candidate);
    return joinWords([heading.join(': '), ...lines, ...(command ? [`  ${printable(command)}`] : [])], '\n');
  });
  const see = view.listCommand === undefined ? '.' : `. To see all:\n  ${view.listCommand}`;
  const more = moreCandidates === 0 ? [] : [`${moreCandidates} more did not fit here${see}`];
  return joinWords([...blocks, ...more], '\n\n');
}
