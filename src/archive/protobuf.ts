/** A varint, and the index of the first byte after it. */
export interface Varint {
  readonly value: number;
  readonly end: number;
}

/** The longest varint that Protocol Buffers allows. */
const MAX_VARINT_BYTES = 10;
const VARINT = 0;
const LENGTH_DELIMITED = 2;
/** Sizes of the wire types fixed64 and fixed32. */
const FIXED_BYTES: Readonly<Record<number, number>> = { 1: 8, 5: 4 };

/** The varint at an index; undefined if it is incomplete. One that is too long has the value `Infinity`. */
export function varintAt(bytes: Buffer, start: number): Varint | undefined {
  let value = 0;
  for (let at = start, unit = 1; at < bytes.length; at += 1, unit *= 128) {
    if (at - start === MAX_VARINT_BYTES) return { value: Infinity, end: at };
    const byte = bytes[at] ?? 0;
    value += (byte % 128) * unit;
    if (byte < 128) return { value, end: at + 1 };
  }
  return undefined;
}

/** The length-delimited field with this number; empty if it is missing or the message is malformed. */
export function bytesField(message: Buffer, wanted: number): Buffer {
  for (let tag = varintAt(message, 0); tag !== undefined;) {
    const { start, end } = valueAt(message, tag);
    if (end > message.length) break;
    if (tag.value === wanted * 8 + LENGTH_DELIMITED) return message.subarray(start, end);
    tag = varintAt(message, end);
  }
  return Buffer.alloc(0);
}

/** One field of a message: a varint as a signed number, or the bytes of any other type. */
export interface ProtobufField {
  readonly number: number;
  readonly value: number | Buffer;
}

/** All fields of a message; undefined if it is malformed. */
export function parseFields(message: Buffer): ProtobufField[] | undefined {
  const fields: ProtobufField[] = [];
  for (let at = 0; at < message.length;) {
    const tag = varintAt(message, at);
    if (tag === undefined) return undefined;
    const { start, end } = valueAt(message, tag);
    if (end > message.length) return undefined;
    const value = tag.value % 8 === VARINT ? signedAt(message, tag.end) : message.subarray(start, end);
    fields.push({ number: Math.floor(tag.value / 8), value });
    at = end;
  }
  return fields;
}

/**
 * The varint at an index as a signed number. A negative number is stored as its complement in 64 bits, which a sum of
 * doubles would round.
 */
function signedAt(bytes: Buffer, start: number): number {
  const { value = 0, end = start } = varintAt(bytes, start) ?? {};
  if (end - start < MAX_VARINT_BYTES) return value;
  const unsigned = bytes.subarray(start, end).reduceRight((sum, byte) => (sum << 7n) | BigInt(byte % 128), 0n);
  return Number(BigInt.asIntN(64, unsigned));
}

/** Where the value after a tag is. It ends at `Infinity` if it is malformed. */
function valueAt(message: Buffer, tag: Varint): { readonly start: number; readonly end: number } {
  const type = tag.value % 8;
  const number = type === VARINT || type === LENGTH_DELIMITED ? varintAt(message, tag.end) : undefined;
  if (number === undefined) return { start: tag.end, end: tag.end + (FIXED_BYTES[type] ?? Infinity) };
  return { start: number.end, end: number.end + (type === VARINT ? 0 : number.value) };
}

/** A message without those length-delimited fields of a number that match. All other bytes stay. It must be valid. */
export function dropFields(message: Buffer, number: number, matches: (value: Buffer) => boolean): Buffer {
  const kept: Buffer[] = [];
  for (let at = 0, tag = varintAt(message, 0); tag !== undefined; tag = varintAt(message, at)) {
    const { start, end } = valueAt(message, tag);
    const isDropped = tag.value === number * 8 + LENGTH_DELIMITED && matches(message.subarray(start, end));
    if (!isDropped) kept.push(message.subarray(at, end));
    at = end;
  }
  return Buffer.concat(kept);
}

/** The number of bytes that a varint takes. */
export function varintSize(value: number): number {
  return value < 128 ? 1 : 1 + varintSize(Math.floor(value / 128));
}

/** Writes a varint at an index, and returns the index of the first byte after it. */
export function writeVarint(target: Buffer, value: number, at: number): number {
  if (value < 128) return target.writeUInt8(value, at);
  return writeVarint(target, Math.floor(value / 128), target.writeUInt8(128 + (value % 128), at));
}

/** A length-delimited field. Appended to a message, it adds an element to a repeated field. */
export function encodeField(number: number, value: Buffer | string): Buffer {
  const bytes = Buffer.from(value);
  const head = Buffer.alloc(2 * MAX_VARINT_BYTES);
  const end = writeVarint(head, bytes.length, writeVarint(head, number * 8 + LENGTH_DELIMITED, 0));
  return Buffer.concat([head.subarray(0, end), bytes]);
}
