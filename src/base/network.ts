import tls from 'node:tls';
import { messageOf } from './failure.ts';

/** Why a connection could not be made or broke, and the fix where there is one. */
export interface NetworkProblem {
  readonly description: string;
  readonly hint?: string;
  /** Whether it may be gone when tried again. */
  readonly retryable: boolean;
  /** Whether it is about an authority that is not trusted, so that providing its certificate is the fix. */
  readonly untrusted?: true;
  /** The name that did not resolve. */
  readonly host?: string;
}

const PROBLEMS: Record<string, NetworkProblem> = {
  ECONNREFUSED: {
    retryable: true,
    description: 'connection refused',
    hint: 'Nothing listens there: check host, port and network policies.',
  },
  ECONNRESET: { description: 'connection reset', retryable: true },
  EPIPE: { description: 'connection closed while sending', retryable: true },
  UND_ERR_SOCKET: { description: 'connection closed', retryable: true },
  ETIMEDOUT: {
    description: 'connection timed out',
    hint: 'Check that egress to this address is allowed.',
    retryable: true,
  },
  EHOSTUNREACH: {
    description: 'no route to host',
    hint: 'Check that egress to this address is allowed.',
    retryable: true,
  },
  ENETUNREACH: {
    description: 'network unreachable',
    hint: 'Check that egress to this address is allowed.',
    retryable: true,
  },
  ENOTFOUND: {
    retryable: false,
    description: 'the host name does not resolve',
    hint: 'Check the name, and that egress to DNS is allowed.',
  },
  EAI_AGAIN: {
    description: 'the name server does not respond',
    hint: 'Check that egress to DNS is allowed.',
    retryable: true,
  },
  CERT_HAS_EXPIRED: { description: 'its certificate has expired', retryable: false },
  ERR_SSL_WRONG_VERSION_NUMBER: {
    retryable: false,
    description: 'the server does not speak TLS',
    hint: 'Check whether the address should begin with http:// instead of https://.',
  },
};

const UNKNOWN_AUTHORITY = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
]);

/** The code of one error. While Node writes, it reports all that OpenSSL refuses as EPROTO, with the reason as text. */
export function errorCodeOf({ code, message }: NodeJS.ErrnoException): string | undefined {
  if (code !== 'EPROTO') return code;
  const [, reason = 'protocol error'] = /:SSL routines:[^:]*:([^:]+):/.exec(message) ?? [];
  return `ERR_SSL_${reason.toUpperCase().replaceAll(' ', '_')}`;
}

/** The first error code found in an error, its causes and its parts. */
function codeOf(error: unknown): string | undefined {
  // Not `instanceof`: where code runs in a context of its own, as in tests, Node's errors are of another class.
  if (!Error.isError(error)) return undefined;
  const code: unknown = errorCodeOf(error);
  if (typeof code === 'string' && (code in PROBLEMS || isAboutTrust(code) || code.startsWith('ERR_SSL_'))) return code;
  return codeOf((error as Partial<AggregateError>).errors?.[0] ?? error.cause);
}

function isAboutTrust(code: string): boolean {
  return UNKNOWN_AUTHORITY.has(code) || code.startsWith('ERR_TLS_CERT_');
}

/** Whether `error` is about an invalid certificate, so that another one is the fix. */
export function isAboutCertificate(error: unknown): boolean {
  const code = codeOf(error) ?? '';
  return code === 'CERT_HAS_EXPIRED' || isAboutTrust(code);
}

/** What is wrong with the connection, if `error` is of that kind; undefined for any other error. */
export function networkProblem(error: unknown): NetworkProblem | undefined {
  const code = codeOf(error);
  if (code === undefined) return undefined;
  if (UNKNOWN_AUTHORITY.has(code)) {
    return {
      description: 'TLS certificate signed by an unknown authority',
      hint: 'Provide the CA certificate that signed it.',
      retryable: false,
      untrusted: true,
    };
  }
  const problem = PROBLEMS[code] ?? { description: messageOf(error), retryable: false };
  const host = UNRESOLVED.has(code) ? hostIn(error) : undefined;
  return host === undefined ? problem : { ...problem, description: `${problem.description} (${host})`, host };
}

const UNRESOLVED = new Set(['ENOTFOUND', 'EAI_AGAIN']);

/** The name that was looked up: it may be made of an address that people gave, and the name of a bucket. */
function hostIn(error: unknown): string | undefined {
  if (!Error.isError(error)) return undefined;
  const { hostname } = error as { hostname?: unknown };
  if (typeof hostname === 'string') return hostname;
  return hostIn((error as Partial<AggregateError>).errors?.[0] ?? error.cause);
}

/** The key exchanges to offer: OpenSSL's, and the other post-quantum ones that a listener of OpenBao may demand. */
export const KEY_EXCHANGES = { ecdhCurve: 'DEFAULT:SecP256r1MLKEM768:SecP384r1MLKEM1024:MLKEM1024' } as const;

/**
 * A TLS context that trusts these certificates (PEM) in addition to the CAs of the process. An intermediate CA is
 * enough without its root, as for curl.
 */
export function trustAlso(certificates: readonly string[], options?: tls.SecureContextOptions): tls.SecureContext {
  const trust = tls.createSecureContext({ ...options, ...KEY_EXCHANGES, allowPartialTrustChain: true });
  // The option `ca` replaces the public CAs, and passing them too would parse them all again: 22 ms instead of 1.
  for (const pem of certificates) (trust.context as { addCACert(pem: string): void }).addCACert(pem);
  return trust;
}
