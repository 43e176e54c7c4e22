/** Finds private keys and revocations in the entries of a mount. Only this file knows what engines store. */
import { isKv } from '../api/kv-engine.ts';
import { isRecord, parseExactJson } from '../base/json.ts';

type Irreplaceable = 'key' | 'revocation';

interface Rule {
  readonly type: string;
  /** Matches keys relative to the mount. */
  readonly entries: RegExp;
  readonly what: Irreplaceable;
  /** What of that kind an entry has. An entry in which this finds no list counts as a whole. */
  readonly find: (json: Record<string, unknown>) => readonly unknown[] | undefined;
}

const theField =
  (name: string): Rule['find'] =>
  (json) =>
    name in json ? [json[name]] : undefined;

/**
 * Finds the key material in the archive of a transit key. The archive has all versions of the key, in a list that
 * begins with an empty one.
 */
const transitVersions: Rule['find'] = ({ keys }) =>
  Array.isArray(keys) ? keys.filter(isRecord).flatMap(materialOf) : undefined;
const materialOf = ({ key, hmac_key: hmac, ec_d: ec, rsa_key: rsa }: Record<string, unknown>): unknown[] => [
  key,
  hmac,
  ec,
  isRecord(rsa) ? rsa.D : rsa,
];

const RULES: readonly Rule[] = [
  { type: 'transit', entries: /(?:^|\/)archive\//, what: 'key', find: transitVersions },
  { type: 'pki', entries: /^config\/(?:key\/|ca_bundle)/, what: 'key', find: theField('private_key') },
  { type: 'pki', entries: /^revoked\//, what: 'revocation', find: () => [true] },
  { type: 'pki', entries: /^config\/issuer\//, what: 'revocation', find: ({ revoked }) => [revoked] },
  { type: 'ssh', entries: /^config\/issuer\//, what: 'key', find: theField('private_key') },
  { type: 'ssh', entries: /^config\/ca_private_key$/, what: 'key', find: theField('key') },
  { type: 'totp', entries: /^key\//, what: 'key', find: theField('key') },
  {
    type: 'cert',
    entries: /^crls\//,
    what: 'revocation',
    find: ({ serials }) => (isRecord(serials) ? Object.keys(serials) : undefined),
  },
];

const PEM_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY[A-Z ]*-----[^-]+/g;

/**
 * What a live entry has that the same entry of the backup lacks. Where no rule applies, as in plugins, a private key is
 * recognized in PEM. The values of KV are their user's own, and are only counted.
 * @param name the key of the entry, relative to its mount
 */
export function irreplaceableIn(type: string, name: string, live: Buffer, backup: Buffer | undefined): Irreplaceable[] {
  if (isKv({ type })) return [];
  const rule = RULES.find((each) => each.type === type && each.entries.test(name));
  const find = (plaintext: Buffer): string[] => {
    const text = plaintext.toString('latin1');
    if (rule === undefined) return text.match(PEM_KEY) ?? [];
    const json = parseExactJson(text);
    const found = (isRecord(json) ? rule.find(json) : undefined) ?? [text];
    return found.filter(Boolean).map((each) => JSON.stringify(each));
  };
  const kept = new Set(backup && find(backup));
  return find(live).every((each) => kept.has(each)) ? [] : [rule?.what ?? 'key'];
}
