import { commandCodesOf, type CommandProgram, failuresOf } from '../exit-codes.ts';
import { FAILURES } from '../failure.ts';

/**
 * Says so if a run has ended with the code of a failure that the manual does not list for its command. Other codes,
 * such as that of a killed process, and lines that do not begin with a command are not judged.
 */
export function unlistedExit(
  program: CommandProgram,
  [name]: readonly string[],
  exitCode: number | null,
): string | undefined {
  const command = commandCodesOf(program).find((each) => each.name === name);
  if (command === undefined || command.passesOn !== undefined) return undefined;
  if (!Object.values(FAILURES).some(({ exit }) => exit === exitCode)) return undefined;
  if (failuresOf(program, [command]).some((code) => FAILURES[code].exit === exitCode)) return undefined;
  return `${program} ${command.name} exits with ${exitCode}, which src/base/exit-codes.ts does not list for it`;
}
