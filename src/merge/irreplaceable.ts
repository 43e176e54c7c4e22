/** Finds the private keys and revocations that a reset would lose. No other file of a merge reads engines' values. */
import { isKv } from '../api/kv-engine.ts';
import { beforePlaceholder, PRIVATE_KEYS, STORED, WITH_STATIC_ROLES } from '../archive/engine-storage.ts';
import { isRecord, parseExactJson } from '../base/json.ts';

type Irreplaceable = 'key' | 'revocation';
type Json = Record<string, unknown>;

interface Rule {
  readonly type: string;
  readonly pattern: string;
  readonly what: Irreplaceable;
  /**
   * What of that kind an entry has. An entry in which this finds no list counts as a whole.
   * @param backup the same entry of the backup
   */
  readonly find: (json: Json, backup: Json) => readonly unknown[] | undefined;
}

const theField =
  (name: string): Rule['find'] =>
  (json) =>
    name in json ? [json[name]] : undefined;

/**
 * Finds the key material of a transit key. Its archive lists all versions. The key itself has some of them by their
 * numbers, and only there does an import add the private half to a public one.
 */
const transitVersions: Rule['find'] = ({ keys }, { keys: old }) => {
  if (Array.isArray(keys)) return keys.filter(isRecord).flatMap(materialOf);
  if (!isRecord(keys)) return undefined;
  const shared = Object.entries(keys).flatMap(([version, key]) => (isRecord(old) && version in old ? [key] : []));
  return shared.filter(isRecord).flatMap(materialOf);
};
const materialOf = ({ key, hmac_key: hmac, ec_d: ec, rsa_key: rsa }: Json): unknown[] => [
  key,
  hmac,
  ec,
  isRecord(rsa) ? rsa.D : rsa,
];

const RULES: readonly Rule[] = [
  ...Object.entries(PRIVATE_KEYS).flatMap(([type, fields]) =>
    Object.entries(fields).map(([pattern, field]): Rule => ({
      type,
      pattern,
      what: 'key',
      find: type === 'transit' ? transitVersions : theField(field),
    })),
  ),
  { type: 'pki', pattern: STORED.pki.revocations, what: 'revocation', find: () => [true] },
  { type: 'pki', pattern: STORED.pki.issuer, what: 'revocation', find: ({ revoked }) => [revoked] },
  {
    type: 'cert',
    pattern: STORED.cert.revocations,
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
  const rule = RULES.find((each) => each.type === type && name.startsWith(beforePlaceholder(each.pattern)));
  const text = live.toString('latin1');
  const oldText = backup?.toString('latin1');
  const old = rule && oldText !== undefined ? parseExactJson(oldText) : undefined;
  const find = (own: string): string[] => {
    if (rule === undefined) return own.match(PEM_KEY) ?? [];
    const json = parseExactJson(own);
    const found = (isRecord(json) ? rule.find(json, isRecord(old) ? old : {}) : undefined) ?? [own];
    return found.filter(Boolean).map((each) => JSON.stringify(each));
  };
  const kept = new Set(oldText === undefined ? [] : find(oldText));
  return find(text).every((each) => kept.has(each)) ? [] : [rule?.what ?? 'key'];
}

const PASSWORD = /"(?:password|bindpass|BindPassword)":"(?:[^"\\]|\\.)+"/g;

/**
 * Whether a live entry has a password of another system that the backup lacks. After a rotation nobody else knows it.
 * It does not stop a reset, since a wrong password may be the reason for one.
 */
export function hasOtherPassword(type: string, live: Buffer, backup: Buffer | undefined): boolean {
  const passwords = WITH_STATIC_ROLES.includes(type) ? live.toString('latin1').match(PASSWORD) : null;
  return passwords?.some((each) => backup?.includes(each, 0, 'latin1') !== true) === true;
}
