/** Names, values and settings that the servers accept, and that tidy tests do not have. */
import { parseExactJson } from '../../src/base/json.ts';
import type { Random } from '../../src/base/testing/oracle.ts';

/** Parts of a name. Some are names in the storage of KV 2, and some sort right before or after a slash. */
const SEGMENTS = [
  ...['app', 'App', 'app-1', 'app.x', 'app0', 'app ', ' app', 'a b', 'a%20b', 'a%2Fb', 'a+b', 'a|1', 'a'],
  ...['C#', 'q?x=1', '"quoted"', 'back\\slash', '<&>', '*', 'a.', '.hidden', '10', '9', '__proto__'],
  ...['metadata', 'versions', 'data', 'salt', 'config', 'policy', 'upgrading', 'core', 'sys', 'logical'],
  // The two forms of é differ, and the last two sort one way in UTF-8 and the other way in UTF-16.
  ...['\u00e9', 'e\u0301', 'ß', 'İ', '密码', 'пароль', 'סוד', '\uff5e', '🔑'],
  '0b7e6f0c-3c0e-4f4b-9d55-6f1e1c2a7a10',
  'long'.repeat(40),
];

const NUMBERS = [
  ...['0', '-0', '-1', '1.0', '1.10', '0.1', '1e3', '1E+2', '1e-7', '4294967296'],
  ...['9007199254740993', '-9223372036854775809', '123456789012345678901234567890.000000000000000000001'],
];

const CHARACTERS = [
  ...['a', 'Z', '7', ' ', '"', '\\', '/', '<', '>', '&', '{', '\n', '\r', '\t', '\0', '\u007f'],
  ...['é', '\u2028', '\ufeff', '\ufffd', '\uff5e', '🔑'],
];

const KEYS = ['password', 'Password', '', ' ', '10', '9', 'data', 'keys', 'ttl', 'lease', 'constructor'];

/** Durations that Go writes in another way than they are given. */
const DURATIONS = ['90m', '3601s', '720h', '100000h'];

/**
 * The longest name that another is derived from. It keeps folders below the 1,024 bytes from which the reader leaves KV
 * 2 to a sandbox.
 */
const MAX_PARENT_LENGTH = 300;

/** A name of a secret. It may be below one of the others, the folder of one, or begin like one. */
export function aName(random: Random, others: readonly string[]): string {
  const segment = random.pick(SEGMENTS);
  if (others.length === 0 || random.chance(0.3))
    return [...random.list(0, 2, () => random.pick(SEGMENTS)), segment].join('/');
  const other = random.pick(others);
  if (other.length > MAX_PARENT_LENGTH) return segment;
  const folder = other.slice(0, other.lastIndexOf('/') + 1);
  return random.pick([`${other}/${segment}`, folder + segment, folder.slice(0, -1) || segment, `${other}x`]);
}

/** The keys and values of a secret; at least one, since KV 1 refuses none. */
export function someValues(random: Random, depth = 3): Record<string, unknown> {
  const aKey = (): string => (random.chance(0.7) ? random.pick(KEYS) : random.text(CHARACTERS, 1, 4));
  return Object.fromEntries(random.list(1, 4, () => [aKey(), aValue(random, depth)]));
}

function aValue(random: Random, depth: number): unknown {
  const plain = [
    () => random.text(CHARACTERS, 0, 12),
    () => parseExactJson(random.pick(NUMBERS)),
    () => random.pick([true, false, null, {}, []]),
  ];
  const nested = [() => random.list(1, 3, () => aValue(random, depth - 1)), () => someValues(random, depth - 1)];
  return random.pick<() => unknown>(depth === 0 ? plain : [...plain, ...nested])();
}

/** Values with every odd number and character. */
export const ODD_VALUES = {
  numbers: NUMBERS.map(parseExactJson),
  text: CHARACTERS.join(''),
  ...Object.fromEntries([...CHARACTERS, ...KEYS, '__proto__'].map((key) => [key, { [key]: key }])),
};

/** Settings for the metadata of a secret, of which a write changes only some. */
export function someSettings(random: Random): Record<string, unknown> {
  const custom = random.list(0, 4, () => [random.pick(SEGMENTS).slice(0, 100), random.pick(SEGMENTS)]);
  const settings = {
    max_versions: random.pick([0, 1, 2, 200]),
    cas_required: random.chance(),
    delete_version_after: random.pick(['0s', ...DURATIONS]),
    custom_metadata: Object.fromEntries(custom) as unknown,
  };
  return Object.fromEntries(Object.entries(settings).filter(() => random.chance(0.6)));
}
