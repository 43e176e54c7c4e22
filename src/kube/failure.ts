import { Failure, messageOf } from '../base/failure.ts';
import { networkProblem } from '../base/network.ts';

/** Why the API server refused a request, in its own words (`reason` of its `Status`), or `Unreachable`. */
export type Reason =
  | 'AlreadyExists'
  | 'BadRequest'
  | 'Conflict'
  | 'Expired'
  | 'Forbidden'
  | 'Gone'
  | 'Invalid'
  | 'NotFound'
  | 'TooManyRequests'
  | 'Unauthorized'
  | 'Unreachable'
  | (string & {});

/** What the API server says instead of an object. */
export interface Status {
  readonly code?: number;
  readonly reason?: string;
  readonly message?: string;
  readonly details?: { readonly retryAfterSeconds?: number };
}

/** A request that the API server refused, or that got no answer. */
export class KubeFailure extends Failure {
  readonly reason: Reason;
  /** HTTP status; 0 when there was no answer. */
  readonly status: number;
  /** Whether the same request may succeed a little later. */
  readonly mayPass: boolean;
  /** Milliseconds after which the server wants to be asked again. It then has not done what was asked. */
  readonly retryAfter: number | undefined;

  private constructor(message: string, is: Pick<KubeFailure, 'reason' | 'status' | 'mayPass'> & Extra) {
    super(is.status === 0 ? 'kubernetes-unreachable' : 'kubernetes-refused', message, is.details);
    this.reason = is.reason;
    this.status = is.status;
    this.mayPass = is.mayPass;
    this.retryAfter = is.retryAfter;
  }

  /** @param doing what was asked, as in `get Secret bao/keys` */
  static refused(doing: string, status: Status, code = status.code ?? 500): KubeFailure {
    const seconds = status.details?.retryAfterSeconds;
    return new KubeFailure(`${doing}: ${status.message ?? reasonOf(status, code)}`, {
      reason: reasonOf(status, code),
      status: code,
      mayPass: !isNonsense(status) && (code === 429 || code >= 500),
      retryAfter: seconds === undefined ? undefined : seconds * 1_000,
    });
  }

  /** @param error why there was no answer, or only a part of one */
  static unreachable(doing: string, server: URL, error: unknown): KubeFailure {
    const trouble = networkProblem(error);
    return new KubeFailure(`${doing}: ${server.origin}: ${trouble?.description ?? messageOf(error)}`, {
      reason: 'Unreachable',
      status: 0,
      mayPass: trouble?.retryable ?? true,
      retryAfter: undefined,
      details: trouble?.hint === undefined ? { cause: error } : { cause: error, hint: trouble.hint },
    });
  }
}

interface Extra {
  readonly retryAfter: number | undefined;
  readonly details?: { readonly cause: unknown; readonly hint?: string };
}

/** For answers that are no `Status`: of a proxy in between, or a 401. */
const REASONS: Record<number, Reason> = {
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  410: 'Gone',
  429: 'TooManyRequests',
};

function reasonOf(status: Status, code: number): Reason {
  return isNonsense(status) ? 'Invalid' : (status.reason ?? REASONS[code] ?? `HTTP ${code}`);
}

/** What server-side apply cannot make sense of comes as an error of the server, without a reason. */
function isNonsense({ message = '' }: Status): boolean {
  return message.includes('typed patch object');
}

/** The server has stopped sending, without closing the connection. */
export class SilenceError extends Error {}

/** Whether a request failed because the server fell silent. */
export function isSilence(error: unknown): boolean {
  return error instanceof KubeFailure && error.cause instanceof SilenceError;
}

/** Whether `error` is the API server's refusal for one of these reasons. */
export function isRefusal(error: unknown, ...reasons: Reason[]): error is KubeFailure {
  return error instanceof KubeFailure && reasons.includes(error.reason);
}
