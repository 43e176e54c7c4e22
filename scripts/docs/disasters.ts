import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Example, examplesIn, parseExamples } from './examples.ts';

const SERVERS_PAGE = 'docs/servers/disasters.md';

/** The folder whose tests type the disasters in Kubernetes, as the pages name it. */
const DRILLS = 'integration/e2e/drills';

/** A disaster in Kubernetes: an example that the manual assigns to the drills, one for each section. */
export interface Disaster extends Example {
  /** The number of its commands. */
  readonly commands: number;
}

/** Reads the disasters, in the order of the tables in docs/outage/disasters.md. */
export function readDisasters(): Disaster[] {
  return ['docs/outage/disasters.md', 'docs/outage/rebuild.md']
    .flatMap(examplesIn)
    .filter(({ typedBy }) => typedBy === DRILLS)
    .map((example) => ({
      ...example,
      commands: example.script.replaceAll('\\\n', '').trim().split('\n').length,
    }));
}

/**
 * The section of docs/servers/disasters.md whose commands need three machines: integration/quorum.test.ts runs them.
 */
export const QUORUM_SECTION = 'The quorum is lost';

/** The section of that page which ends each restore. */
export const LOGINS_SECTION = 'Prove both logins';

/** The section of that page which integration/executor/no-login.test.ts runs. */
export const NO_LOGIN_SECTION = 'No login works';

/** Reads the text of docs/servers/disasters.md, by the title of the page or of each main section. */
export async function readServerSections(): Promise<Map<string, string>> {
  const page = await readFile(join(import.meta.dirname, '../..', SERVERS_PAGE), 'utf8');
  const sections = page.split(/^##? /m).slice(1);
  return new Map(sections.map((section) => [section.slice(0, section.indexOf('\n')), section]));
}

/** Reads the commands of each of {@link readServerSections}, except those that the page marks as not typed. */
export async function readServerCommands(): Promise<Map<string, string[]>> {
  return new Map(
    [...(await readServerSections())].map(([title, section]) => [
      title,
      parseExamples(SERVERS_PAGE, section)
        .filter(({ notTyped }) => notTyped === undefined)
        .map(({ script }) => script),
    ]),
  );
}
