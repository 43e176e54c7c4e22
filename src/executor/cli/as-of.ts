import { asFailure, type Failure } from '../../base/failure.ts';
import { parseAsOf } from '../../base/parse-time.ts';
import { joinWords, note, words } from '../../base/words.ts';
import type { SourceSettings } from '../config/repository.ts';
import { isDamage } from '../repository/object-faults.ts';
import type { Command, CommandInput, CommandResult } from './command.ts';
import type { CommandOption } from './options.ts';
import { versionsHint } from './versions-hint.ts';

/** The option `--as-of`. It has no variable: one that was left set would hide all later backups from every run. */
const AS_OF: CommandOption = {
  flags: '--as-of <time>',
  description:
    'read a versioned S3 bucket as it was before this time, such as 2026-12-18T09:30:00Z: later deletions, ' +
    'overwrites and new objects do not count',
};

/**
 * Gives a command that reads backups the option `--as-of`, and suggests it where the backups are gone but their
 * versions are not.
 */
export function withAsOf(command: Command): Command {
  const run = async (given: CommandInput): Promise<CommandResult> => {
    const { asOf: text } = given.options;
    const asOf = typeof text === 'string' ? parseAsOf(text, given.now()) : undefined;
    const settings: SourceSettings = { ...given.settings, asOf };
    const input = { ...given, settings };
    const findHint = (): Promise<string | undefined> => versionsHint(command, input);
    const result = await command.run(input).catch(async (error: unknown) => {
      throw isDamage(error) ? withHint(asFailure(error), await findHint()) : error;
    });
    const data = { ...result.data, ...(asOf && { asOf: asOf.toISOString() }) };
    const { failure } = result;
    if (failure === undefined)
      return withNote({ ...result, data }, isSuspect(result, asOf) ? await findHint() : undefined);
    return { ...result, data, failure: isDamage(failure) ? withHint(failure, await findHint()) : failure };
  };
  return { ...command, options: [...(command.options ?? []), AS_OF], run };
}

/** Whether a listing has found no backup, or changed ones. */
function isSuspect({ data: { inventory } }: CommandResult, asOf: Date | undefined): boolean {
  if (inventory === undefined || (inventory.versioned !== true && asOf === undefined)) return false;
  return inventory.count === 0 || (inventory.overwritten ?? inventory.unusable) !== undefined;
}

/** Adds a hint to a failure. The new hint comes first, since a report may cut the end. */
function withHint(failure: Failure, first: string | undefined): Failure {
  if (first === undefined) return failure;
  // The advice to check the location would mislead: the versions show that it is right.
  const isAboutLocation = failure.code === 'object-missing' && failure.cause === undefined;
  const rest = isAboutLocation || failure.hintWords === undefined ? [] : [failure.hintWords];
  return failure.with({ hint: joinWords([first, ...rest], '\n'), cause: failure });
}

function withNote(result: CommandResult, hint: string | undefined): CommandResult {
  if (hint === undefined) return result;
  const { data, text } = result;
  const notes = [...(Array.isArray(data.notes) ? (data.notes as unknown[]) : []), hint];
  return { ...result, data: { ...data, notes }, text: words`${text}\n${note(hint)}` };
}
