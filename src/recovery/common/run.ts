/** What every recovery works with, and what its report says about the destination. */
import type { Terminal } from '../../base/prompt.ts';
import type { Words } from '../../base/words.ts';

/** Where a recovery reports and asks. */
export interface RecoverTerminal {
  readonly process: Terminal;
  readonly log: (line: Words) => void;
  readonly signal: AbortSignal;
}

/** Whether a recovery has written to the path that the backup has. */
export function isInPlace({ path, to = path }: { readonly path: string; readonly to?: string }): boolean {
  return to === path;
}
