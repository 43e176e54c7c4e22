import { mkdir, writeFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { script } from '../../scripts/script.ts';
import { parseDuration } from '../../src/base/units.ts';
import { STEP_KINDS } from '../history/history.ts';
import { bundleAll } from '../programs/programs.ts';
import { type Case, casesOn, formatCases, isKnown, LISTS, readCases } from '../run/cases.ts';
import { type Finding, search, type SearchOptions } from '../run/search.ts';
import { shrink } from '../run/shrink.ts';
import { type Player, Threads } from '../run/threads.ts';
import { describeFindings, describeReach, describeTotals } from './summary.ts';

const FOLDER = 'test-results/violations';
/** An option with a text, which is empty by default: Make passes a variable that is not set as an empty value. */
const TEXT = { type: 'string', default: '' } as const;
const OPTIONS = {
  seed: TEXT,
  duration: TEXT,
  shrink: TEXT,
  histories: TEXT,
  site: TEXT,
  replay: TEXT,
  verbose: TEXT,
};
type Given = Readonly<Record<keyof typeof OPTIONS, string>>;

const print = (...lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);

function wholeNumber(name: string, text: string): number | undefined {
  if (!/^\d{0,9}$/.test(text)) throw new Error(`${name} is ${text}. Give a whole number of at most nine digits.`);
  return text === '' ? undefined : Number(text);
}

function parseSite(site: string): SearchOptions['site'] {
  if (site !== '' && !Object.hasOwn(STEP_KINDS, site))
    throw new Error(`SITE is ${site}. Give ${Object.keys(STEP_KINDS).join(' or ')}, or leave it out for both.`);
  return (site || undefined) as SearchOptions['site'];
}

function searchOptions({ seed, duration, histories, site }: Given): SearchOptions {
  return {
    firstSeed: wholeNumber('SEED', seed) ?? Date.now() % 1e9,
    histories: wholeNumber('HISTORIES', histories) ?? Infinity,
    milliseconds: duration === '' && histories !== '' ? Infinity : parseDuration(duration || '1m', 'DURATION'),
    known: readCases(LISTS.known),
    site: parseSite(site),
  };
}

/** Searches, and then shrinks the violations that are not known, for at most `shrinkMilliseconds` in all. */
async function searchAndShrink(options: SearchOptions, shrinkMilliseconds: number): Promise<void> {
  await using threads = new Threads(await bundleAll());
  const before = process.cpuUsage();
  const result = await search(threads, options);
  const { user, system } = process.cpuUsage(before);
  print(...describeReach(result), ...describeFindings(result));
  const unknown = [...result.findings.values()].filter((finding) => !finding.isKnown);
  const end = performance.now() + shrinkMilliseconds;
  await Promise.all(unknown.map((finding) => report(threads, finding, options.known, () => performance.now() >= end)));
  print(describeTotals(result, options.firstSeed, (user + system) / 1e6));
  if (unknown.length > 0) process.exitCode = 1;
}

async function report(
  player: Player,
  { violation: { id, says }, history: long }: Finding,
  known: readonly Case[],
  isLate: () => boolean,
): Promise<void> {
  const history = await shrink(player, long, { id, known }, isLate);
  const again = `make simulate SITE=${long.site} SEED=${long.seed} HISTORIES=1 SHRINK=30m`;
  const unfinished = isLate() ? [`The time for shrinking ran out. Give it more: ${again}`] : [];
  const { story, violations } = await player.play(history, { until: id });
  const path = `${FOLDER}/${id.replaceAll('/', '-')}.yaml`;
  await mkdir(FOLDER, { recursive: true });
  await writeFile(path, formatCases([{ id, says: violations.at(-1)?.says ?? says, history }]));
  print(`NEW ${id}`, ...story, ...unfinished, `Replay it: make simulate REPLAY=${path}`, '');
}

/** The cases of a list by its name, of an ID, or of a file. */
function casesOf(name: string): Case[] {
  if (Object.hasOwn(LISTS, name)) return readCases(LISTS[name as keyof typeof LISTS]);
  if (name.endsWith('.yaml')) return readCases(name);
  const cases = Object.values(LISTS).flatMap((path) => readCases(path).filter(({ id }) => id === name));
  if (cases.length > 0) return cases;
  throw new Error(
    `REPLAY is ${name}. Give known, fixed, planted, the ID of a violation in those lists, or a .yaml file of cases.`,
  );
}

/** Prints the story of each case, which of its violations are new, and whether its own occurs. */
async function replay(cases: readonly Case[], isVerbose: boolean): Promise<void> {
  const known = readCases(LISTS.known);
  const tell = async (player: Player, { id, history }: Case): Promise<string[]> => {
    const { story, violations } = await player.play(history, { until: id, isVerbose });
    const unknown = violations.filter((one) => !isKnown(one, known)).map((one) => `NEW ${one.id}`);
    return [...story, ...unknown, `${violations.some((one) => one.id === id) ? 'OCCURS' : 'GONE'} ${id}`, ''];
  };
  for (const [plant, group] of Map.groupBy(cases, (one) => one.plant)) {
    await using threads = new Threads(await bundleAll(plant));
    for (const story of await Promise.all(group.map((one) => tell(threads, one)))) print(...story);
  }
}

await script(async () => {
  const { values } = parseArgs({ options: OPTIONS });
  if (values.replay === '')
    await searchAndShrink(searchOptions(values), parseDuration(values.shrink || '1m', 'SHRINK'));
  else await replay(casesOn(parseSite(values.site), casesOf(values.replay)), values.verbose !== '');
});
