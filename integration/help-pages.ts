/** Reads the pages of `--help` of a bundled program. */
import { run } from '../scripts/run.ts';

/** Commands that libraries add. */
const FOREIGN = ['help', 'complete'];

/** The help of a program, of a command or of a topic. */
export function helpOf(bundle: string, ...args: readonly string[]): Promise<string> {
  return run(process.execPath, [bundle, ...args, '--help']);
}

/** The commands that a page lists. */
export function commandsIn(help: string): string[] {
  const [, list = ''] = /\nCommands:\n(.*?)\n\n/s.exec(help) ?? [];
  return (list.match(/(?<=^ {2})[a-z-]+/gm) ?? []).filter((name) => !FOREIGN.includes(name));
}

/** The topics that a page names. */
export function topicsIn(help: string): string[] {
  return help.split('help TOPIC:')[1]?.match(/(?<=^ {2})[a-z-]+/gm) ?? [];
}

/** The examples on a page and on all pages that it lists, each once and on one line. */
export async function examplesInHelp(bundle: string, ...page: readonly string[]): Promise<string[]> {
  const help = await helpOf(bundle, ...page);
  const [, section = ''] = help.replaceAll(/ \\\n +/g, ' ').split('\nExamples:');
  const examples: string[] = section.match(/(?<=^ {2})(backup-executor|kubectl) .*/gm) ?? [];
  for (const name of [...commandsIn(help), ...(page.length === 0 ? topicsIn(help) : [])])
    examples.push(...(await examplesInHelp(bundle, ...page, name)));
  return [...new Set(examples)];
}
