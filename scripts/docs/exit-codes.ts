import { CODES_OF_PROGRAM, COMMAND_CODES, type CommandCodes, remarksOn } from '../../src/base/exit-codes.ts';
import { type FailureCode, FAILURES } from '../../src/base/failure.ts';
import { anchorOf } from './examples.ts';

const CODES = Object.keys(FAILURES) as FailureCode[];

/** The reference of exit codes: their general meanings, and a section for each command. */
export function exitCodesPage(made: string): string {
  const executor = CODES_OF_PROGRAM['backup-executor'];
  const plugin = CODES_OF_PROGRAM['kubectl openbao'];
  const commands = COMMAND_CODES.filter(({ isHidden }) => isHidden !== true);
  const links = commands.map(titleOf).map((title) => `[\`${title}\`](#${anchorOf(title)})`);
  return [
    '# Exit codes',
    made,
    'A code has its general meaning, unless the section of the command gives it another. ' +
      '`help exit-codes COMMAND` prints all codes of one command, in both programs. ' +
      'The report of `backup-executor` (`--output json`, `--report-file`) has the name as `failure.code`. ' +
      '[Failure codes](failure-codes.md) says what to check.',
    `The commands: ${links.join(', ')}.`,
    '## General meanings',
    `Every command can end with ${numbersOf(executor)}, and every command of \`kubectl openbao\` with ` +
      `${numbersOf(plugin.filter((code) => !executor.includes(code)))} too.`,
    table(
      'success',
      CODES.map((code) => [code, FAILURES[code].means]),
    ),
    ...commands.flatMap(section),
  ].join('\n\n');
}

function titleOf({ name, only }: CommandCodes): string {
  return only === undefined ? name : `${only} ${name}`;
}

function section(command: CommandCodes): string[] {
  const { success, general = [], own = {}, also = {} } = command;
  const rows = CODES.flatMap((code): Row[] => {
    if (own[code] === undefined) return [also[code] ?? []].flat().map((means) => [code, `also: ${means}`]);
    return [own[code]].flat().map((means, index) => [code, index === 0 ? means : `or: ${means}`]);
  });
  const others = general.filter((code) => !rows.some(([listed]) => listed === code));
  const remarks = [others.length > 0 && `Other codes: ${numbersOf(others)}.`, remarksOn(command)].filter(Boolean);
  return [
    `## ${titleOf(command)}`,
    ...(rows.length === 0
      ? [[`With 0, ${success}.`, ...remarks].join(' ')]
      : [table(success, rows), remarks.join(' ')]),
  ];
}

type Row = readonly [code: FailureCode, means: string];

function table(success: string, rows: readonly Row[]): string {
  return [
    '| exit | code | meaning |',
    '| --- | --- | --- |',
    `| 0 | | ${success} |`,
    ...rows.map(([code, means]) => `| ${FAILURES[code].exit} | \`${code}\` | ${means} |`),
  ].join('\n');
}

/** Exit codes in order, with ranges: `2, 10–15, 20`. */
function numbersOf(codes: readonly FailureCode[]): string {
  const exits = [...new Set<number>(codes.map((code) => FAILURES[code].exit))].sort((a, b) => a - b);
  const firsts = exits.filter((exit) => !exits.includes(exit - 1));
  const lasts = exits.filter((exit) => !exits.includes(exit + 1));
  return firsts.map((first, index) => (first === lasts[index] ? first : `${first}–${lasts[index]}`)).join(', ');
}
