/**
 * Runs the commands that we print. A file gives a case for each command of a table, so a command without a case is an
 * error of the type checker.
 */
import { expect, test } from '@jest/globals';

/** What a reader does with a printed command. */
export interface Reading {
  /** The output of a run that has printed the command. */
  readonly printedBy?: string;
  /**
   * The output of a run that has printed the command with further flags, at the end of a line. That line is what runs.
   */
  readonly completedBy?: string;
  /** The values for placeholders such as `FILE`. Each must occur in the command. */
  readonly fill?: Readonly<Record<string, string>>;
}

/** The arguments of each command of a table, by its name. */
type ArgumentsIn<Table> = {
  readonly [Name in keyof Table]: Table[Name] extends (...given: infer Given) => string
    ? Given extends [infer First]
      ? First
      : Record<string, never>
    : never;
};

/** For each command, a test that runs it and then reads its effect. They run in their order. */
type CommandCases<Arguments, Reader> = {
  readonly [Name in keyof Arguments]: (
    run: (given: Arguments[Name], reader?: Reader & Reading) => Promise<string>,
  ) => Promise<void>;
};

/** How the commands of a table are printed and typed. */
export interface CommandRunner<Arguments, Reader> {
  readonly print: (name: keyof Arguments, given: never) => string;
  /** Types a command, expects its exit code, and returns its output. */
  readonly type: (command: string, reader?: Reader) => Promise<string>;
}

/** The runner of a table of functions. */
export function runnerOf<Table extends Readonly<Record<keyof Table, (given: never) => string>>, Reader>(
  table: Table,
  type: CommandRunner<unknown, Reader>['type'],
): CommandRunner<ArgumentsIn<Table>, Reader> {
  return { print: (name, given) => table[name](given), type };
}

function asRead(command: string, { printedBy = command, completedBy, fill = {} }: Reading = {}): string {
  expect(printedBy).toContain(command);
  expect(completedBy ?? command).toContain(command);
  const [whole = ''] = completedBy?.slice(completedBy.indexOf(command)).split('\n') ?? [command];
  return Object.entries(fill).reduce((text, [placeholder, value]) => {
    expect(text).toContain(placeholder);
    return text.replaceAll(placeholder, () => value);
  }, whole);
}

/** Declares the tests. One that has not run its command fails. */
export function testCommands<Arguments, Reader>(
  { print, type }: CommandRunner<Arguments, Reader>,
  cases: NoInfer<CommandCases<Arguments, Reader>>,
): void {
  test.each(Object.keys(cases) as (keyof Arguments & string)[])(
    'the printed command of %s does what it says',
    async (name) => {
      let runs = 0;
      await cases[name]((given, reader) => {
        runs += 1;
        return type(asRead(print(name, given as never), reader), reader);
      });
      expect(runs).toBeGreaterThan(0);
    },
    600_000,
  );
}

/** Checks what an example of `--help` has achieved. */
export type Effect = (screen: string, example: string) => Promise<void> | void;

/** The effect of a command that only looks. */
export function shows(text: string | RegExp): (screen: string) => void {
  return (screen) => expect(screen).toMatch(text);
}
