import { joinWords, type Words } from '../../../base/words.ts';
import type { CommandFor } from '../../../recovery/common/doubts.ts';
import type { ItemsOutcome } from '../../../recovery/items/outcome.ts';
import type { FolderOutcome } from '../../../recovery/kv/recover-folder.ts';
import type { SearchIn } from '../../../recovery/kv/replaced.ts';
import type { CommandInput, CommandResult } from '../command.ts';
import type { WithLiveServer } from '../live-server.ts';

/** What a run of `recover` works with once its search has found something. */
export interface RecoverRun {
  readonly input: CommandInput;
  /** Runs work on the live server; undefined if the flags ask for no write to a server. */
  readonly withLive: WithLiveServer | undefined;
  readonly commandFor: CommandFor;
  readonly searchIn: SearchIn;
}

/**
 * The result of a run with a plan.
 * @param field has the outcome's report in that of the run
 * @param next the step that follows
 */
export function resultOfWrites(
  field: 'folder' | 'items',
  { report, failure }: FolderOutcome | ItemsOutcome,
  next?: Words,
): CommandResult {
  const done = `${report.to ?? report.path}: ${report.written} written, from ${report.backup}, made ${report.made}`;
  const notes = next === undefined ? [] : [next];
  return {
    data: { recovered: { key: report.backup }, [field]: report, ...(next !== undefined && { notes }) },
    text: joinWords([done, ...notes], '\n'),
    ...(failure && { failure }),
  };
}
