import type { Finding } from '../../api/condition.ts';
import { type Failure, sentence, withoutStop } from '../../base/failure.ts';

/** Condition for whether the operator can log in. */
export const OPERATOR_ACCESS = 'OperatorAccess';

/** Whether the operator can log in. Without that the cluster serves, but is not maintained. */
export function accessFinding(failure: Failure | undefined): Finding {
  const type = OPERATOR_ACCESS;
  if (failure === undefined) return { type, status: 'True', reason: 'LoggedIn', message: 'the operator can log in' };
  if (failure.code === 'server-forbidden') return rightsFinding(withoutStop(failure.message));
  return {
    type,
    status: 'False',
    reason: failure.code === 'login-refused' ? 'LoginRefused' : 'Unreachable',
    message: sentence(failure),
  };
}

/** The operator can log in, but one of its policies or roles is gone or was changed. */
export function rightsFinding(problem: string): Finding {
  const message = `${problem}. With the token of an administrator, the operator writes its policies and roles again`;
  return { type: OPERATOR_ACCESS, status: 'False', reason: 'RightsMissing', message };
}

/** No member leads, so a failed request says nothing about the network or the login. */
export function leaderlessFinding(): Finding {
  const message = 'no member is the leader, so the operator cannot log in. The condition Ready says why';
  return { type: OPERATOR_ACCESS, status: 'False', reason: 'NoLeader', message };
}
