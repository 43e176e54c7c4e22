import { createPublicKey, type KeyObject, sign, verify } from 'node:crypto';

type Claims = Readonly<Record<string, unknown>>;

const ENCODING = 'ieee-p1363';
/** Parsed public keys by their PEM texts. Parsing a key takes longer than verifying with it. */
const PARSED = new Map<string, KeyObject>();

/** A token with these claims, signed with ES256. */
export function signedToken(claims: Claims, key: KeyObject): string {
  const parts = [{ alg: 'ES256', typ: 'JWT' }, claims];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${text}.${sign('sha256', Buffer.from(text), { key, dsaEncoding: ENCODING }).toString('base64url')}`;
}

/** The claims of a token; undefined unless one of these public keys, in PEM form, has signed it. */
export function claimsSignedBy(token: string, keys: readonly string[]): Claims | undefined {
  const [header = '', claims = '', signature = ''] = token.split('.');
  const hasSigned = (pem: string): boolean => {
    const key = PARSED.get(pem) ?? createPublicKey(pem);
    PARSED.set(pem, key);
    const text = Buffer.from(`${header}.${claims}`);
    return verify('sha256', text, { key, dsaEncoding: ENCODING }, Buffer.from(signature, 'base64url'));
  };
  return keys.some(hasSigned) ? (JSON.parse(Buffer.from(claims, 'base64url').toString()) as Claims) : undefined;
}
