import 'reflect-metadata';
import { createPrivateKey, createPublicKey, KeyObject, randomBytes, webcrypto, X509Certificate } from 'node:crypto';
import { isIP, isIPv6 } from 'node:net';
import { domainToASCII } from 'node:url';
import * as x509 from '@peculiar/x509';
import { readCertificates } from '../../base/certificates.ts';

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const DAY = 24 * 3_600_000;
/** Lifetime of the CA, which outlives every certificate that it signs. */
const AUTHORITY_DAYS = 3_650;
const CERTIFICATE_DAYS = 365;
const SUBJECT = 'CN=openbao';
/** Milliseconds by which certificates are backdated, since clocks differ a little. */
const BACKDATED_MS = 3_600_000;
/** A certificate is renewed when less than a third of its life is left: time enough to notice if that fails. */
const RENEW_BELOW = 1 / 3;

/** A certificate and its private key, both in PEM form. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

/** Makes the CA of one cluster. */
export async function makeAuthority(cluster: string, now: Date): Promise<KeyPair> {
  const keys = await generateKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    ...validity(now, AUTHORITY_DAYS),
    name: `CN=OpenBao cluster ${cluster}`,
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
    ],
  });
  return { certificate: certificate.toString('pem'), key: pemOf(keys.privateKey) };
}

/** Makes a certificate for these DNS names and IP addresses. Members are servers and clients of each other. */
export async function issueCertificate(authority: KeyPair, hosts: readonly string[], now: Date): Promise<KeyPair> {
  const [keys, signingKey] = await Promise.all([generateKeys(), importKey(authority.key)]);
  const certificate = await x509.X509CertificateGenerator.create({
    ...validity(now, CERTIFICATE_DAYS),
    subject: SUBJECT,
    issuer: new x509.X509Certificate(authority.certificate).subject,
    signingKey,
    publicKey: keys.publicKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.SubjectAlternativeNameExtension(
        [...namesIn(hosts)].map((name) => ({ type: isIP(name) ? 'ip' : 'dns', value: name })),
      ),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
    ],
  });
  return { certificate: certificate.toString('pem'), key: pemOf(keys.privateKey) };
}

/**
 * Whether {@link issueCertificate} has made a certificate, in any release. Its CA does not show that: it may have been
 * replaced since, and cert-manager may issue with it too. Subject and lifetime do, so another value of either must keep
 * accepting the present one.
 */
export function isIssuedByOperator({
  subject,
  validFromDate,
  validToDate,
}: Pick<X509Certificate, 'subject' | 'validFromDate' | 'validToDate'>): boolean {
  const lifetime = validToDate.getTime() - validFromDate.getTime();
  return subject === SUBJECT && lifetime === CERTIFICATE_DAYS * DAY + BACKDATED_MS;
}

/** The certificates in a text that can be read. */
export function certificatesIn(pem: string): X509Certificate[] {
  try {
    return readCertificates(pem, 'PEM').map((one) => new X509Certificate(one));
  } catch {
    return [];
  }
}

/** The certificates of a bundle that have signed one of a chain, or are part of it. */
export function issuersOf(chain: readonly X509Certificate[], bundle: readonly X509Certificate[]): X509Certificate[] {
  return bundle.filter(({ publicKey, raw }) => chain.some((one) => one.verify(publicKey) || one.raw.equals(raw)));
}

/**
 * Why a certificate has to be renewed, or undefined while it is good: it covers all hosts and no others, is of this CA,
 * and has more than a third of its life left.
 */
export function whyRenew(pair: KeyPair, authority: KeyPair, hosts: readonly string[], now: Date): string | undefined {
  let certificate: x509.X509Certificate;
  try {
    certificate = new x509.X509Certificate(pair.certificate);
    if (!isPair(pair)) return 'its key is of another';
  } catch {
    return 'it cannot be read';
  }
  const wanted = namesIn(hosts);
  const covered = namesIn(hostsIn(certificate));
  const [missing] = wanted.difference(covered);
  if (missing !== undefined) return `it does not cover ${missing}`;
  const [left] = covered.difference(wanted);
  if (left !== undefined) return `it still covers ${left}`;
  // By its signature: a CA that was created again has the name of the previous one.
  const { publicKey } = new X509Certificate(authority.certificate);
  if (!new X509Certificate(pair.certificate).verify(publicKey)) return 'it is of another CA';
  const life = certificate.notAfter.getTime() - certificate.notBefore.getTime();
  const rest = certificate.notAfter.getTime() - now.getTime();
  return rest < life * RENEW_BELOW ? `it ends on ${certificate.notAfter.toISOString()}` : undefined;
}

function hostsIn(certificate: x509.X509Certificate): string[] {
  const names = certificate.getExtension(x509.SubjectAlternativeNameExtension)?.names;
  return names?.items.map(({ value }) => value) ?? [];
}

/** Whether a certificate and a key can be read and belong to each other. */
export function isPair({ certificate, key }: KeyPair): boolean {
  try {
    return createPublicKey(createPrivateKey(key)).equals(createPublicKey(certificate));
  } catch {
    return false;
  }
}

/** The distinct hosts in certificate form. Invalid ones are dropped: they would keep OpenBao from starting. */
function namesIn(hosts: readonly string[]): ReadonlySet<string> {
  return new Set(hosts.map(nameOf).filter((name) => /^[!-~]+$/.test(name)));
}

function nameOf(host: string): string {
  // Without an IPv4 address in it, as in `::ffff:10.0.0.1`: the library would get that wrong.
  if (isIPv6(host)) return new URL(`https://[${host}]`).hostname.slice(1, -1);
  return isIP(host) ? host : domainToASCII(host) || host;
}

function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
}

function pemOf(key: webcrypto.CryptoKey): string {
  return KeyObject.from(key).export({ type: 'pkcs8', format: 'pem' });
}

function importKey(pem: string): Promise<webcrypto.CryptoKey> {
  const der = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' });
  return webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, true, ['sign']);
}

/** A new serial number and the period of validity. The number's first byte stays below 0x80, so that it is positive. */
function validity(now: Date, days: number): { serialNumber: string; notBefore: Date; notAfter: Date } {
  return {
    serialNumber: `01${randomBytes(15).toString('hex')}`,
    notBefore: new Date(now.getTime() - BACKDATED_MS),
    notAfter: new Date(now.getTime() + days * DAY),
  };
}
