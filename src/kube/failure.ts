import { Failure, messageOf } from '../base/failure.ts';
import { networkProblem } from '../base/network.ts';

/**
 * The `reason` of the API server's `Status`, or `Unreachable`. These are the ones that code decides by; the server has
 * more.
 */
export type StatusReason =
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
  | 'Unreachable';

/** The API server's error response. */
export interface Status {
  readonly code?: number;
  readonly reason?: string;
  readonly message?: string;
  readonly details?: {
    readonly retryAfterSeconds?: number;
    readonly causes?: readonly { readonly field?: string }[];
  };
}

/** A request that the API server refused or did not respond to. */
export class KubeFailure extends Failure {
  override readonly reason: StatusReason;
  /** HTTP status; 0 without a response. */
  readonly status: number;
  /** Whether the same request may succeed a little later. */
  readonly retryable: boolean;
  /** Retry-After in milliseconds. If set, the server has not applied the request. */
  readonly retryAfter: number | undefined;
  /** The fields for which an object was refused as invalid, such as `spec.schedule`. */
  readonly fields: readonly string[];

  private constructor(message: string, is: Pick<KubeFailure, 'reason' | 'status' | 'retryable'> & Extra) {
    super(is.status === 0 ? 'kubernetes-unreachable' : 'kubernetes-refused', message, is.details);
    this.reason = is.reason;
    this.status = is.status;
    this.retryable = is.retryable;
    this.retryAfter = is.retryAfter;
    this.fields = is.fields ?? [];
  }

  /** @param doing the request, as in `get Secret bao/keys` */
  static refused(doing: string, status: Status, code = status.code ?? 500): KubeFailure {
    const { retryAfterSeconds: seconds, causes = [] } = status.details ?? {};
    return new KubeFailure(`${doing}: ${status.message ?? reasonOf(status, code)}`, {
      reason: reasonOf(status, code),
      status: code,
      retryable: !isInvalidPatch(status) && (code === 429 || code >= 500),
      retryAfter: seconds === undefined ? undefined : seconds * 1_000,
      fields: causes.flatMap(({ field }) => field ?? []),
    });
  }

  /** @param error why the response was missing or incomplete */
  static unreachable(doing: string, server: URL, error: unknown): KubeFailure {
    const problem = networkProblem(error);
    return new KubeFailure(`${doing}: ${server.origin}: ${problem?.description ?? messageOf(error)}`, {
      reason: 'Unreachable',
      status: 0,
      retryable: problem?.retryable ?? true,
      retryAfter: undefined,
      details: problem?.hint === undefined ? { cause: error } : { cause: error, hint: problem.hint },
    });
  }
}

interface Extra {
  readonly retryAfter: number | undefined;
  readonly fields?: readonly string[];
  readonly details?: { readonly cause: unknown; readonly hint?: string };
}

/** Reasons for responses without a `Status`, such as those of a proxy, or a 401. */
const REASONS: Record<number, StatusReason> = {
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  410: 'Gone',
  429: 'TooManyRequests',
};

function reasonOf(status: Status, code: number): StatusReason {
  return isInvalidPatch(status) ? 'Invalid' : ((status.reason ?? REASONS[code] ?? `HTTP ${code}`) as StatusReason);
}

/** Server-side apply reports an invalid object as a server error without a reason. */
function isInvalidPatch({ message = '' }: Status): boolean {
  return message.includes('typed patch object');
}

/** The server has stopped sending, without closing the connection. */
export class SilenceError extends Error {}

/** Whether a request failed because the server fell silent. */
export function isSilence(error: unknown): boolean {
  return error instanceof KubeFailure && error.cause instanceof SilenceError;
}

/** Whether `error` is the API server's refusal for one of these reasons. */
export function isRefusal(error: unknown, ...reasons: StatusReason[]): error is KubeFailure {
  return error instanceof KubeFailure && reasons.includes(error.reason);
}
