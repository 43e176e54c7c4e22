/** What the kinds of a CA need to know about certificates, keys and CRLs. */
import { createHash, createPublicKey, X509Certificate } from 'node:crypto';
import * as z from 'zod';

/** A certificate in PEM. The result has uniform line breaks, so equal certificates are equal strings. */
export const certificateSchema = z.string().transform((text, context) => {
  const pem = parseCertificate(text)?.toString();
  if (pem === undefined) context.addIssue('is no certificate');
  // After an issue, the result is not used.
  return pem ?? '';
});

/** A certificate from PEM or DER; undefined for anything else. */
export function parseCertificate(encoded: string | Buffer): X509Certificate | undefined {
  try {
    return new X509Certificate(encoded);
  } catch {
    return undefined;
  }
}

/** The serial number as the API writes it: `1f:0a:…`. */
export function serialOf({ serialNumber }: X509Certificate): string {
  return withColons(serialNumber);
}

/** Whether an issuer has signed a certificate. */
export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
}

/**
 * The API's `subject_key_id` (RFC 5280, 4.2.1.2) of a private key or a certificate in PEM; undefined for anything else.
 */
export function subjectKeyIdOf(pem: string): string | undefined {
  try {
    const [, bits] = partsOf(createPublicKey(pem).export({ type: 'spki', format: 'der' }));
    // The first byte of a bit string counts its unused bits.
    return bits && withColons(createHash('sha1').update(bits.body.subarray(1)).digest('hex'));
  } catch {
    return undefined;
  }
}

/** What a CRL says. */
export interface Crl {
  readonly number: number;
  /** As {@link serialOf} writes them. */
  readonly serials: ReadonlySet<string>;
}

const SEQUENCE = 0x30;
const EXTENSIONS = 0xa0;
/** The object identifier 2.5.29.20. */
const CRL_NUMBER = '551d14';

/** Reads a CRL in PEM that a server has built (RFC 5280, 5.1). */
export function parseCrl(pem: string): Crl {
  const [signed] = partsOf(Buffer.from(pem.replace(/-----.*?-----/g, ''), 'base64'));
  const fields = elementsIn(signed?.body);
  // The first two sequences are the algorithm and the issuer.
  const entries = elementsIn(fields.filter(({ tag }) => tag === SEQUENCE)[2]?.body);
  const extension = partsOf(fields.find(({ tag }) => tag === EXTENSIONS)?.body)
    .map(({ body }) => elementsIn(body))
    .find(([id]) => id?.body.toString('hex') === CRL_NUMBER);
  return {
    number: Number(`0x${firstInteger(extension?.at(-1)?.body)}`),
    serials: new Set(entries.map(({ body }) => withColons(firstInteger(body)))),
  };
}

interface Element {
  readonly tag: number;
  readonly body: Buffer;
}

/** The elements that follow each other in DER. */
function elementsIn(der: Buffer = Buffer.alloc(0)): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < der.length;) {
    const first = der.readUInt8(at + 1);
    const lengthBytes = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + lengthBytes;
    const end = start + (lengthBytes === 0 ? first : der.readUIntBE(at + 2, lengthBytes));
    elements.push({ tag: der.readUInt8(at), body: der.subarray(start, end) });
    at = end;
  }
  return elements;
}

/** The elements of one sequence. */
function partsOf(der: Buffer | undefined): Element[] {
  return elementsIn(elementsIn(der)[0]?.body);
}

/** The first integer in DER, in hexadecimal digits, without the zero that keeps it positive. */
function firstInteger(der: Buffer | undefined): string {
  return (elementsIn(der)[0]?.body.toString('hex') ?? '00').replace(/^00(?=.)/, '');
}

function withColons(hex: string): string {
  return hex.toLowerCase().replace(/..(?=.)/g, '$&:');
}
