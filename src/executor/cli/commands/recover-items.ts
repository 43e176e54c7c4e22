import process from 'node:process';
import type { RecoveredItems } from '../../../api/recovered-items.ts';
import { isInPlace } from '../../../recovery/common/run.ts';
import { recoverItems } from '../../../recovery/items/recover-items.ts';
import { saveItems } from '../../../recovery/items/save.ts';
import { ALL_ITEMS } from '../../../recovery/items/visible.ts';
import { stepAfterRecovery } from '../after-recovery.ts';
import type { CommandResult } from '../command.ts';
import { liveServerOf } from '../live-server.ts';
import { type RecoverRun, resultOfWrites } from './recover-run.ts';

/** Writes policies, keys or roles to the live server, or else to `--file`. */
export async function runRecoverItems(
  { input, withLive, commandFor }: RecoverRun,
  found: RecoveredItems,
): Promise<CommandResult> {
  const { log, signal } = input;
  const flags = input.options;
  if (flags.file !== undefined)
    return resultOfWrites('items', saveItems(found, flags.file, { ...ALL_ITEMS, commandFor }, log));
  // The path of one item could as well have been that of a KV secret, which needs no server.
  return (withLive ?? liveServerOf(input))(async (session) => {
    const recovery = { ...session, commandFor, hasKeys: true };
    const outcome = await recoverItems(recovery, found, flags, { process, log, signal });
    const isDone =
      outcome.failure === undefined &&
      found.enable !== undefined &&
      outcome.report.written > 0 &&
      isInPlace(outcome.report);
    return resultOfWrites(
      'items',
      outcome,
      isDone ? await stepAfterRecovery(input, session.live, found, outcome.report) : undefined,
    );
  });
}
