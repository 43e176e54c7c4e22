import { isIP } from 'node:net';
import tls from 'node:tls';
import { messageOf } from '../base/failure.ts';
import { errorCodeOf, KEY_EXCHANGES, networkProblem, trustAlso } from '../base/network.ts';
import { byPlace, flag, type Words, words } from '../base/words.ts';
import type { ClientOptions } from './route.ts';

/** The options of a TLS connection to `host`. */
export function tlsOptionsFor(host: string, options: ClientOptions): tls.ConnectionOptions {
  const { serverName: name = host, skipVerify } = options;
  return {
    ...KEY_EXCHANGES,
    ...contextOf(options),
    ...(isIP(name) === 0 && { servername: name }),
    ...(skipVerify === true && { rejectUnauthorized: false }),
    checkServerIdentity: (_host, certificate) => checkName(name, certificate),
  };
}

/**
 * The TLS options for the trusted CAs and the client certificate. As for curl, an intermediate CA is enough without its
 * root, and so is the certificate of the server itself.
 */
function contextOf({ ca, extraCas, clientCertificate, secureContext }: ClientOptions): tls.ConnectionOptions {
  if (ca !== undefined) return { ...clientCertificate, ca, allowPartialTrustChain: true };
  if (extraCas === undefined) return { ...clientCertificate };
  return { secureContext: secureContext ?? trustAlso(extraCas, clientCertificate) };
}

/**
 * Node's check of the name, which also accepts a wildcard before a single label, as Go does. The official charts have
 * such names: `*.vault-internal`.
 */
export function checkName(name: string, certificate: tls.PeerCertificate): Error | undefined {
  const error = tls.checkServerIdentity(name, certificate);
  if (error === undefined) return undefined;
  const [, parent] = /^[^.*]+\.([^.]+)\.?$/.exec(name.toLowerCase()) ?? [];
  if (parent === undefined || isIP(name) !== 0) return error;
  // Node escapes commas inside of names.
  const names = (certificate.subjectaltname ?? '').toLowerCase().split(', ');
  return names.includes(`dns:*.${parent}`) ? undefined : error;
}

/** The `reason` of a failure if the certificate of the server is not trusted, has expired, or is for other names. */
export const BAD_CERTIFICATE = 'bad-certificate';

/** A failed TLS connection that another CA does not fix. */
export interface TlsProblem {
  /** `name`: the server's certificate is for other names. `client`: ours is missing, unusable or refused. */
  readonly about: 'name' | 'client';
  readonly description: string;
  readonly hint: Words;
}

/**
 * The settings of the client certificate, for hints. The plugin has no flags for these, only the variables of `bao`.
 */
const CLIENT_SETTINGS = byPlace({
  kubernetes: '--client-cert and --client-key (BAO_CLIENT_CERT, BAO_CLIENT_KEY)',
  machine: words`${flag('client-cert')} and ${flag('client-key')}`,
});
/** The hint for a certificate that lacks the server's name. Only external servers have a field for another name. */
const NAME_HINT = byPlace({
  kubernetes:
    'Add that name to the certificate. ' +
    'Only for external servers, you can set spec.external.tlsServerName to a name that it has, ' +
    'and BAO_TLS_SERVER_NAME for kubectl openbao.',
  machine: words`Set ${flag('tls-server-name')} to a name that the certificate has.`,
});

/** Descriptions by the code of the error. A TLS 1.2 server does not report why it ends a handshake. */
const ABOUT_CLIENT: readonly [RegExp, string][] = [
  [/^ERR_SSL_.*ALERT_CERTIFICATE_REQUIRED$/, 'demands a client certificate'],
  [/^ERR_SSL_.*ALERT_CERTIFICATE_EXPIRED$/, 'refuses the client certificate, which has expired'],
  [/^ERR_SSL_.*ALERT_(UNKNOWN_CA|BAD_CERTIFICATE)$/, 'demands a client certificate of a CA that it trusts'],
  [/^ERR_SSL_.*ALERT_HANDSHAKE_FAILURE$/, 'ends the TLS handshake, and may demand a client certificate'],
  [/^ERR_OSSL_X509_KEY_VALUES_MISMATCH$/, 'the client certificate and its key do not belong together'],
  [/^ERR_OSSL_(PEM_|ASN1_|UNSUPPORTED|BAD_DECRYPT)/, 'the client certificate or its key is not unencrypted PEM'],
];

/** What is wrong, if `error` or one of its causes is such a problem. */
export function tlsProblemOf(error: unknown): TlsProblem | undefined {
  if (!Error.isError(error)) return undefined;
  const code = errorCodeOf(error);
  const { host, cert } = error as { host?: string; cert?: tls.PeerCertificate };
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return wrongName(host, cert?.subjectaltname);
  const [, description] = ABOUT_CLIENT.find(([pattern]) => pattern.test(String(code))) ?? [];
  if (description === undefined) return tlsProblemOf(error.cause);
  return {
    about: 'client',
    description,
    hint: words`Set ${CLIENT_SETTINGS} to a certificate that the listener accepts.`,
  };
}

/** The cause and the fix of any error of a connection with these options. */
export function connectionProblemOf(
  error: unknown,
  { caSource }: ClientOptions,
): { readonly description: string; readonly hint?: Words | undefined } {
  const problem = networkProblem(error);
  if (!problem?.untrusted) return tlsProblemOf(error) ?? problem ?? { description: messageOf(error) };
  const { description, hint = '' } = problem;
  if (caSource !== undefined)
    return {
      description,
      hint: words`${hint} With ${caSource}, public CAs and those of this machine are not trusted.`,
    };
  const machine = words`Set ${flag('ca-file')} or BAO_CACERT to the file of the CA certificate that signed it.`;
  return { description, hint: byPlace({ kubernetes: hint, machine }) };
}

function wrongName(host = 'this name', names?: string): TlsProblem {
  const has = names === undefined ? 'has no alternative names' : `is for ${names.slice(0, 300)}`;
  return {
    about: 'name',
    description: `its certificate ${has}, not for ${host}`,
    hint: NAME_HINT,
  };
}
