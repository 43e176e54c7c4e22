import { Failure } from '../../../base/failure.ts';
import { retry } from '../../../base/time.ts';
import { findLeader } from '../../../openbao/leader.ts';
import { login } from '../../../openbao/login.ts';
import { LEADER_NOT_GIVEN } from '../../../openbao/no-leader.ts';
import type { OpenBaoNode } from '../../../openbao/node.ts';
import type { LiveKeysInput } from './live-keys.ts';

type SessionInput = Pick<LiveKeysInput, 'cluster' | 'credentials' | 'signal'>;

/** A login at the active server. Disposing ends it. */
export interface LeaderSession extends AsyncDisposable {
  readonly leader: OpenBaoNode;
  readonly token: string;
}

/** Finds the active server, and logs in. */
export async function openLeaderSession(input: SessionInput): Promise<LeaderSession> {
  await using resources = new AsyncDisposableStack();
  const leader = resources.adopt(await findLeaderWithRetries(input), (node) => node.close());
  const { token } = resources.adopt(await login(leader, input.credentials(), input.signal), (session) => session.end());
  const kept = resources.move();
  return { leader, token, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}

/** Logs in, and returns credentials with which all later steps share that token until `resources` are disposed. */
export async function logInOnce(
  input: SessionInput,
  resources: AsyncDisposableStack,
): Promise<SessionInput['credentials']> {
  const { token } = resources.use(await openLeaderSession(input));
  return () => ({ kind: 'token', token });
}

/** Finds the active server. Nothing was changed yet, so DNS failures, elections and restarts are waited out. */
export function findLeaderWithRetries({
  cluster,
  signal,
}: Pick<SessionInput, 'cluster' | 'signal'>): Promise<OpenBaoNode> {
  return retry(() => findLeader(cluster, { signal, mustBeOnly: true }), {
    attempts: 4,
    firstDelay: 2_000,
    shouldRetry: (error) =>
      error instanceof Failure &&
      ['server-unreachable', 'no-leader'].includes(error.code) &&
      error.reason !== LEADER_NOT_GIVEN,
    signal,
  });
}
