/** Follows the tables of docs/outage/disasters.md to the commands, as a reader in an outage does. */
import { dirname, join } from 'node:path';
import { anchorOf, type Example, examplesIn, readPage } from './examples.ts';

const TABLES = 'docs/outage/disasters.md';

/** The folder whose tests type the disasters in Kubernetes. */
const DRILLS = 'integration/e2e/drills';

/** A row of the tables: its title is the text of its link. */
const ROW = /^\|[^|]+\| \[(?<title>.+?)\]\((?<path>[^#)]*)#?(?<anchor>[^)]*)\)/gm;

/** A disaster in Kubernetes, with the example that its row leads to. */
export interface Disaster extends Example {
  readonly title: string;
  /** The number of its commands. */
  readonly commands: number;
}

/** Whether an example is assigned to the drills. */
export const isForDrills = ({ typedBy }: Example): boolean => typedBy === DRILLS;

const readRows = (): Partial<Record<string, string>>[] =>
  [...readPage(TABLES).matchAll(ROW)].map(({ groups = {} }) => groups);

/** The titles of all rows, also of those that lead to no commands. */
export function disasterTitles(): string[] {
  return readRows().map(({ title = '' }) => title);
}

/**
 * Reads the example in the section that a row links to: the one for the drills, or else the first.
 * @throws if there is no such row, or its section has no commands
 */
export function readDisaster(title: string): Disaster {
  const row = readRows().find((other) => other.title === title);
  if (row === undefined) throw new Error(`${TABLES} has no row "${title}"`);
  const onPage = examplesIn(row.path ? join(dirname(TABLES), row.path) : TABLES);
  const anchor = row.anchor === '' ? anchorOf(onPage[0]?.section ?? '') : row.anchor;
  const inSection = onPage.filter(({ section }) => anchorOf(section) === anchor);
  const example = inSection.find(isForDrills) ?? inSection[0];
  if (example === undefined) throw new Error(`the row "${title}" of ${TABLES} leads to no commands`);
  return { ...example, title, commands: example.script.replaceAll('\\\n', '').trim().split('\n').length };
}
