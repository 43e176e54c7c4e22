import { asFailure, Failure } from '../base/failure.ts';
import { flag, words } from '../base/words.ts';
import type { ServerHealth } from '../openbao/node.ts';
import { Refused } from '../openbao/refusal.ts';
import { type Seal, unsetVariableHint } from './seal-configuration.ts';
import { NO_SPACE, quoteLogOf, type Server, type ServerInput, unloadable } from './server.ts';
import { isUnloadable } from './unloadable.ts';

/** For `catch`: if a full disk or a missing variable has stopped a temporary server, the failure says so. */
export function explainFor(
  input: Pick<ServerInput, 'folder' | 'env'> & { readonly seal: Seal | undefined },
): (error: unknown) => never {
  return (error) => {
    if (NO_SPACE.test(asFailure(error).message)) {
      throw new Failure('config', words`${flag('work-dir')}: ${input.folder} has no space left for the sandbox`, {
        cause: error,
        hint: 'Free some, or name a folder on a larger volume. This shows nothing about the backup.',
      });
    }
    const hint = unsetVariableHint(input.seal, input.env);
    if (hint === undefined || asFailure(error).code !== 'rehearsal-failed' || isUnloadable(error)) throw error;
    throw asFailure(error).with({ cause: error, hint });
  };
}

/** A sandbox is `loading` from when it has accepted a backup until it has served a request with a root token. */
export type LoadingStage = 'empty' | 'loading' | 'open';

/** What is known about a sandbox that has failed. */
interface FailedSandbox {
  readonly stage: LoadingStage;
  readonly health: ServerHealth;
  /** Product and version that made the backup. */
  readonly maker: string | undefined;
}

/**
 * Throws the error of a sandbox with its log. A server that gives up on the data shows that by whichever request comes
 * next, so all of those errors become one failure.
 */
export async function blameData(
  server: Server,
  { stage, health, maker }: FailedSandbox,
  error: unknown,
): Promise<never> {
  return quoteLogOf(server)(error).catch((quoted: unknown) => {
    if (stage === 'empty' || asFailure(quoted).code === 'interrupted' || isUnloadable(quoted)) throw quoted;
    const isBroken = stage === 'loading' && error instanceof Refused && (error.httpStatus ?? 0) >= 500;
    if (!isBroken && !server.log.cannotLoad) throw quoted;
    const errors = (): string => server.errors() || asFailure(error).message;
    throw unloadable({ errors }, health, { maker }).with({ cause: error });
  });
}
