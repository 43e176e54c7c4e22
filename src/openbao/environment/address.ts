import { Failure } from '../../base/failure.ts';
import { urlProblem, withoutPassword, withPlainScheme } from '../../base/urls.ts';
import { type Words, words } from '../../base/words.ts';
import { socketPathOf } from '../route.ts';

/** The address that `bao` uses when none is given. */
export const DEFAULT_ADDRESS = 'https://127.0.0.1:8200';

/**
 * A server's address, validated: a URL, which may have the path of a gateway, or a Unix socket.
 * @param name flag or variable, for messages
 * @throws {Failure} `config`
 */
export function serverAddress(given: string, name: Words): string {
  if (socketPathOf(given)) return given;
  const problem = urlProblem(given) ?? pathProblem(given);
  if (problem === undefined) return withPlainScheme(given);
  throw new Failure('config', words`${name}: "${withoutPassword(given)}" ${problem}`, {
    hint: 'Write it like https://openbao-0.openbao:8200, or unix:///run/agent.sock.',
  });
}

function pathProblem(url: string): string | undefined {
  const isPage = /^\/(ui|v1)(\/|$)/.test(new URL(url).pathname);
  if (isPage) return 'has a path of the server itself: leave it out';
  return /[?#]/.test(url) ? 'has a query or a fragment' : undefined;
}
