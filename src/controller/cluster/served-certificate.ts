import { X509Certificate } from 'node:crypto';
import { addAbortSignal } from 'node:stream';
import tls from 'node:tls';
import { Failure } from '../../base/failure.ts';
import type { Member } from '../../model/members.ts';
import { API_PORT, certificateOf, memberHost } from '../../model/names.ts';
import { certificateIn } from '../../model/server-pod.ts';
import { isPair } from '../manifests/certificates.ts';
import { reloadsCertificate } from '../manifests/configuration.ts';
import type { ReadContext } from '../model/context.ts';
import { pairIn } from '../model/secrets.ts';

/**
 * Milliseconds after which a member has a new certificate: Kubernetes takes up to two minutes, and OpenBao looks every
 * 30 s.
 */
const RELOAD_TIMEOUT_MS = 5 * 60_000;

/**
 * Marks members that still serve the old certificate as outdated, once they should have reloaded it.
 * @param send returns the fingerprint of the certificate that a host serves
 * @throws {Failure} `config` for a certificate that they could not start with either
 */
export async function checkCertificates(
  ctx: ReadContext,
  members: readonly Member[],
  { certificate, certificateDigest }: { readonly certificate: string; readonly certificateDigest: string },
  send = fingerprintOf,
): Promise<readonly Member[]> {
  const { operator, names, sets, signal } = ctx;
  const [digest, since = ''] = certificateIn(sets.active) ?? [];
  if (digest !== certificateDigest || operator.now().getTime() - Date.parse(since) < RELOAD_TIMEOUT_MS) return members;
  const isOlderThanThat = ({ pod }: Member): boolean => {
    const { creationTimestamp = since } = operator.pods.get(`${names.namespace}/${pod}`)?.metadata ?? {};
    return Date.parse(creationTimestamp) < Date.parse(since);
  };
  const asked = members.filter(
    (member) => member.ready && member.current && reloadsCertificate(member.image) && isOlderThanThat(member),
  );
  if (asked.length === 0) return members;
  const wanted = fingerprintIn(certificate);
  const served = await Promise.all(asked.map(({ pod }) => send(memberHost(names, pod), signal)));
  const late = asked.filter((_member, index) => served[index] !== undefined && served[index] !== wanted);
  if (late.length === 0) return members;
  await refuseBroken(ctx);
  operator.log.warn({ pods: late.map(({ pod }) => pod) }, 'members have not read their new certificate');
  return members.map((member) => (late.includes(member) ? { ...member, current: false } : member));
}

/** Fingerprint of a certificate in PEM form; undefined if it cannot be read, so that no member serves it. */
function fingerprintIn(certificate: string): string | undefined {
  try {
    return new X509Certificate(certificate).fingerprint256;
  } catch {
    return undefined;
  }
}

/**
 * Refuses a Secret whose key does not belong to its certificate. OpenBao keeps its last certificate when the new one
 * cannot be used, but could not start with the new one.
 */
async function refuseBroken({ secrets, names, spec }: ReadContext): Promise<void> {
  const name = certificateOf(names, spec);
  const secret = await secrets.get(name);
  const pair = secret && pairIn(secret);
  if (pair !== undefined && isPair(pair)) return;
  throw new Failure('config', `Secret ${name}: tls.key does not belong to tls.crt`, {
    hint: 'Members keep serving the previous certificate. Put a matching pair into the Secret.',
  });
}

/** Fingerprint of the certificate that a member serves; undefined if it does not respond. */
export function fingerprintOf(host: string, signal: AbortSignal, port = API_PORT): Promise<string | undefined> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  // No data is sent, and the certificate is wanted even if it is no longer trusted.
  const socket = tls.connect({ host, port, servername: host, rejectUnauthorized: false, timeout: 5_000 });
  addAbortSignal(signal, socket);
  socket.once('secureConnect', () => resolve(socket.getPeerX509Certificate()?.fingerprint256));
  for (const event of ['error', 'timeout', 'close']) socket.once(event, () => resolve(undefined));
  return promise.finally(() => socket.destroy());
}
