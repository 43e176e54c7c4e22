import type { CommandFor } from '../../../recovery/doubts.ts';
import type { SearchIn } from '../../../recovery/replaced.ts';
import type { CommandInput } from '../command.ts';
import type { WithLiveServer } from '../live-server.ts';

/** What a run of `recover` works with once its search has found something. */
export interface RecoverRun {
  readonly input: CommandInput;
  /** Undefined if the flags ask for no write to a server. */
  readonly withLive: WithLiveServer | undefined;
  readonly commandFor: CommandFor;
  readonly searchIn: SearchIn;
}
