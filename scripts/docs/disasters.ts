import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

const readPage = (path: string): Promise<string> =>
  readFile(join(import.meta.dirname, '../../docs', path), 'utf8');

/** The one disaster whose commands stand in docs/outage/rebuild.md. */
const CAME_BACK_EMPTY = 'The cluster came back empty';

/** A disaster in Kubernetes: a main section of docs/outage/disasters.md that has commands of its own. */
export interface Disaster {
  /** Its heading. */
  readonly title: string;
  /** Its first `sh` block. */
  readonly script: string;
  /** The number of commands in that block. */
  readonly commands: number;
}

/** Reads the disasters, in the order of the page's tables. */
export async function readDisasters(): Promise<Disaster[]> {
  const sectionsOf = async (path: string): Promise<string[]> =>
    (await readPage(path)).split(/^## /m).slice(1);
  const sections = [
    ...(await sectionsOf('outage/disasters.md')),
    ...(await sectionsOf('outage/rebuild.md')).filter((section) => section.startsWith(CAME_BACK_EMPTY)),
  ];
  return sections.flatMap((withSubsections) => {
    const [section = ''] = withSubsections.split(/^### /m);
    const script = /^```sh\n(.*?)^```$/ms.exec(section)?.[1];
    if (script === undefined) return [];
    const lines = script.replaceAll('\\\n', '').trim().split('\n');
    return [{ title: section.slice(0, section.indexOf('\n')), script, commands: lines.length }];
  });
}

/** The section of docs/servers/disasters.md whose commands need three machines: integration/quorum.test.ts runs them. */
export const QUORUM_SECTION = 'The quorum is lost';

/** The section of that page which ends each restore. */
export const LOGINS_SECTION = 'Prove both logins';

/** The section of that page which integration/executor/no-login.test.ts runs. */
export const NO_LOGIN_SECTION = 'No login works';

/** Reads the text of docs/servers/disasters.md, by the title of the page or of each main section. */
export async function readServerSections(): Promise<Map<string, string>> {
  const sections = (await readPage('servers/disasters.md')).split(/^##? /m).slice(1);
  return new Map(sections.map((section) => [section.slice(0, section.indexOf('\n')), section]));
}

/** Reads the `sh` blocks of each of {@link readServerSections}. */
export async function readServerCommands(): Promise<Map<string, string[]>> {
  return new Map(
    [...(await readServerSections())].map(([title, section]) => [
      title,
      [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, script = '']) => script),
    ]),
  );
}
