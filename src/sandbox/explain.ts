import { asFailure, Failure } from '../base/failure.ts';
import { flag, words } from '../base/words.ts';
import { type Seal, unsetVariableHint } from './seal-configuration.ts';
import { NO_SPACE, type ServerInput } from './server.ts';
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
