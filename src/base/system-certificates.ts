import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import tls from 'node:tls';

/** Where Linux distributions keep their bundle of CAs, in the order in which Go looks. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/**
 * The CAs of this machine that Node does not have, as PEM: those of SSL_CERT_FILE or the system's bundle, and of
 * SSL_CERT_DIR. Programs in Go trust them.
 */
export function systemCertificates(env: NodeJS.ProcessEnv): string[] {
  const bundle = env.SSL_CERT_FILE || BUNDLES.find((file) => existsSync(file));
  const folders = (env.SSL_CERT_DIR ?? '').split(delimiter).filter(Boolean);
  // Node's own reader parses every certificate, which takes too long for each run. Only a keychain needs it.
  const keychain = process.platform === 'linux' ? [] : tls.getCACertificates('system');
  return [...keychain, ...privateCertificatesIn([bundle, ...folders.flatMap(filesBelow)])];
}

/**
 * The certificates in these files that Node does not have. Files that cannot be read are skipped, and TLS skips damaged
 * certificates.
 */
export function privateCertificatesIn(files: readonly (string | undefined)[]): string[] {
  const found = files.flatMap((file) => (file ? (readOrSkip(file).match(PEM) ?? []) : []));
  if (found.length === 0) return [];
  const fresh = new Map(found.map((pem) => [compact(pem), pem]));
  for (const pem of tls.rootCertificates) fresh.delete(compact(pem));
  return [...fresh.values()];
}

const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

const compact = (pem: string): string => pem.replace(/\s/g, '');

/** Paths of everything in a folder and its subfolders; none if it cannot be read. */
export function filesBelow(folder: string): string[] {
  try {
    return readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
  } catch {
    return [];
  }
}

/** The text of a file; empty if it cannot be read. */
export function readOrSkip(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch {
    return '';
  }
}
