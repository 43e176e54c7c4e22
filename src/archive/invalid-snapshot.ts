import { Failure } from '../base/failure.ts';
import { TOOL_COMMANDS } from '../printed/tools.ts';

/**
 * Receives what a saved file has that a fresh snapshot never has, and that a server takes anyway. Without it, that
 * is refused. `description` follows the words "the snapshot".
 */
export type Tolerate = (description: string) => void;

/** The fix for an archive with the right files in a wrong form. */
export const PACK_AGAIN = `To repair a saved file, pack its files again: ${TOOL_COMMANDS.packAgain()}`;

/** The failure for something that is not a complete snapshot. `description` follows the words "the snapshot". */
export function invalidSnapshot(description: string, hint?: string): Failure {
  return new Failure('snapshot-unproven', `the snapshot ${description}`, hint === undefined ? {} : { hint });
}
