import { gunzipSync } from 'node:zlib';
import { parseFields, type ProtobufField } from '../../archive/protobuf.ts';
import { field, varint } from '../../archive/testing/entries.ts';
import { isRecord, parseJson } from '../../base/json.ts';
import type { Random } from '../../base/testing/oracle.ts';
import { compressed } from './namespace.ts';

/** Tags, lengths, and numbers that are negative, huge or endless, in protobuf; and pieces of JSON and of names. */
export const TOKENS = [
  ...['\x00', '\x08', '\x0a', '\x12', '\x18', '\x2a', '\x7f', '\x80', '\x0d', '\x09', '\x0b'],
  ...[`${'\xff'.repeat(9)}\x01`, `${'\xff'.repeat(8)}\x7f`, '\xff'.repeat(11)],
  ...['"', '{', '[', ',', '/', '../', 'G'],
];
const JSON_VALUES = [null, true, -1, 1e300, 0.5, '', '/', '__proto__', [], [null], {}];
const FIELD_VALUES = [0, 1, 1e9, 2 ** 40, 2 ** 62, ...['', 'a', '/', '..'].map((text) => Buffer.from(text))];

/**
 * The plaintext of an entry, changed. It often stays valid gzip, JSON or protobuf, so that the change gets past those.
 */
export function spoil(random: Random, plain: Buffer): Buffer {
  if (plain.toString('latin1', 0, 2) === 'G\x1f' && random.chance(0.8))
    return compressed(spoil(random, gunzipSync(plain.subarray(1))));
  if (random.chance(0.1)) return random.bytes(random.int(0, 40));
  if (random.chance(0.4)) return random.mutate(plain, TOKENS);
  const json = parseJson(plain.toString());
  return json === undefined
    ? withOtherField(random, plain)
    : Buffer.from(JSON.stringify(withOtherValue(random, json) ?? null));
}

/** The same JSON with one value replaced or left out. */
function withOtherValue(random: Random, json: unknown): unknown {
  const parts: [string, unknown][] = isRecord(json) || Array.isArray(json) ? Object.entries(json) : [];
  if (parts.length === 0 || random.chance(0.1)) return random.pick([undefined, ...JSON_VALUES]);
  const [name, value] = random.pick(parts);
  return Object.assign(structuredClone(json) as object, { [name]: withOtherValue(random, value) });
}

/** The same message with one field spoiled, replaced, repeated or left out. */
function withOtherField(random: Random, message: Buffer): Buffer {
  const fields = parseFields(message) ?? [];
  if (fields.length === 0) return random.mutate(message, TOKENS);
  const chosen = random.pick(fields);
  const value =
    typeof chosen.value !== 'number' && random.chance(0.7) ? spoil(random, chosen.value) : random.pick(FIELD_VALUES);
  const other = { number: chosen.number, value };
  const replacement = random.pick([[other], [other], [chosen, other], []]);
  return Buffer.concat(fields.flatMap((each) => (each === chosen ? replacement : each)).map(encode));
}

function encode({ number, value }: ProtobufField): Buffer {
  return typeof value === 'number' ? Buffer.concat([varint(number * 8), varint(value)]) : field(number, value);
}
