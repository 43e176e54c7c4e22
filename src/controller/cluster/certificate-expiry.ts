import type { X509Certificate } from 'node:crypto';
import type { Finding } from '../../api/condition.ts';
import { certificateOf } from '../../model/names.ts';
import { certificateIn, imageIn } from '../../model/server-pod.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { certificatesIn, issuersOf } from '../manifests/certificates.ts';
import { reloadsCertificate } from '../manifests/configuration.ts';
import type { ReadContext } from '../model/context.ts';

const type = 'CertificatesValid';
const DAY = 24 * 3_600_000;
/**
 * The part of a certificate's lifetime that is left when the warning begins: the operator and cert-manager renew when a
 * third is left.
 */
const WARN_BELOW = 1 / 6;
/** The earliest warning, in days before the expiry. A new CA has to reach all clients. */
const WARN_DAYS = { server: 30, ca: 90 };

/** When the certificates of the members expire. */
export interface CertificateExpiry {
  /** The earliest expiry; undefined if it cannot be read. */
  readonly time: string | undefined;
  /** The condition `CertificatesValid`. */
  readonly finding: Finding<'CertificatesValid'>;
}

/** One certificate that clients depend on. */
interface Deadline {
  readonly what: string;
  readonly expires: Date;
  /** Milliseconds before `expires` from which to warn. */
  readonly warning: number;
  readonly fix: string;
}

/** The Secret that members have, with its certificate and CA in PEM form. Those that are missing are empty. */
export interface Certificates {
  readonly secretName: string;
  readonly certificate: string;
  readonly ca: string;
}

/** When the server certificate, its chain and its CA expire. Probes do not verify them, so `Ready` does not show it. */
export function certificateExpiry(
  ctx: ReadContext,
  { secretName: name, certificate: pem, ca: caPem }: Certificates,
): CertificateExpiry {
  const chain = certificatesIn(pem);
  const ca = authorityOf(chain, certificatesIn(caPem));
  if (ca === undefined) {
    const message =
      `Secret ${name}: ${chain.length === 0 ? 'tls.crt' : 'ca.crt'} is missing, ` +
      'or is not a certificate in PEM form';
    return { time: undefined, finding: { type, status: 'Unknown', reason: 'NotChecked', message } };
  }
  const fixes = fixesFor(ctx, name);
  const server = chain.map((one) =>
    deadlineOf(one, WARN_DAYS.server, { what: `the certificate in Secret ${name}`, fix: fixes.server }),
  );
  const authority = deadlineOf(ca, WARN_DAYS.ca, { what: `the CA in Secret ${name}`, fix: fixes.ca });
  return judge([...server, authority, ...stillServed(ctx, pem, server)], ctx.operator.now());
}

/** The CA of a chain. A bundle may hold others, such as an expired predecessor. */
function authorityOf(
  chain: readonly X509Certificate[],
  bundle: readonly X509Certificate[],
): X509Certificate | undefined {
  if (chain.length === 0) return undefined;
  const issuers = issuersOf(chain, bundle);
  return (issuers.length > 0 ? issuers : bundle)
    .toSorted((a, b) => a.validToDate.getTime() - b.validToDate.getTime())
    .at(-1);
}

function deadlineOf(
  { validFromDate, validToDate }: X509Certificate,
  days: number,
  words: Pick<Deadline, 'what' | 'fix'>,
): Deadline {
  const lifetime = validToDate.getTime() - validFromDate.getTime();
  return { ...words, expires: validToDate, warning: Math.min(lifetime * WARN_BELOW, days * DAY) };
}

function resumeAdvice({ spec }: ReadContext): string {
  return spec.paused ? 'Set spec.paused to false' : 'Fix the cause in the condition Stalled';
}

function fixesFor(ctx: ReadContext, name: string): { readonly server: string; readonly ca: string } {
  const { names, spec } = ctx;
  if (spec.tls.mode === 'External' && name === certificateOf(names, spec)) {
    const fix = 'Renew it: with spec.tls.mode External the operator does not';
    return { server: fix, ca: fix };
  }
  return {
    server: `${resumeAdvice(ctx)}: the operator renews nothing until then`,
    ca: 'The operator never renews a CA: replace it as the manual shows under "Replace the CA"',
  };
}

/** The previous certificate, if a paused or stalled cluster has not restarted its members for the renewed one. */
function stillServed(ctx: ReadContext, pem: string, [leaf]: readonly Deadline[]): Deadline[] {
  const { operator, cluster, names } = ctx;
  const set = operator.statefulSets.get(`${names.namespace}/${names.members}`);
  const [applied] = certificateIn(set) ?? [];
  const last = cluster.status?.certificateExpiry;
  if (leaf === undefined || last === undefined || applied === undefined) return [];
  if (applied === digestOf(pem) || reloadsCertificate(imageIn(set) ?? '')) return [];
  const fix = `${resumeAdvice(ctx)}: members have to restart to read the renewed one`;
  return [{ ...leaf, what: 'the certificate that members still serve', expires: new Date(last), fix }];
}

function judge(deadlines: readonly Deadline[], now: Date): CertificateExpiry {
  const sorted = deadlines.toSorted((a, b) => a.expires.getTime() - b.expires.getTime());
  const time = sorted[0]?.expires.toISOString();
  const due = sorted.find(({ expires, warning }) => expires.getTime() - now.getTime() < warning);
  if (due === undefined) {
    const message = `the certificates are valid until ${time ?? ''}`;
    return { time, finding: { type, status: 'True', reason: 'Valid', message } };
  }
  const [reason, verb] = due.expires < now ? (['Expired', 'expired'] as const) : (['ExpiresSoon', 'expires'] as const);
  const message = `${due.what} ${verb} at ${due.expires.toISOString()}. ${due.fix}`;
  return { time, finding: { type, status: 'False', reason, message } };
}
