import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

const PAGE = join(import.meta.dirname, '../../docs/outage/disasters.md');

/** A section of docs/outage/disasters.md that has commands. */
export interface Disaster {
  /** Its heading. */
  readonly title: string;
  /** Its first `sh` block. */
  readonly script: string;
  /** The number of commands in that block. */
  readonly commands: number;
}

/** Reads the disasters from the page, in its order. */
export async function readDisasters(): Promise<Disaster[]> {
  const sections = (await readFile(PAGE, 'utf8')).split(/^## /m).slice(1);
  return sections.flatMap((section) => {
    const script = /^```sh\n(.*?)^```$/ms.exec(section)?.[1];
    if (script === undefined) return [];
    const lines = script.replaceAll('\\\n', '').trim().split('\n');
    return [{ title: section.slice(0, section.indexOf('\n')), script, commands: lines.length }];
  });
}
