/** A number as a protobuf varint. */
export function varint(value: number): Buffer {
  return value < 128
    ? Buffer.of(value)
    : Buffer.concat([Buffer.of(128 + (value % 128)), varint(Math.floor(value / 128))]);
}

/** A length-delimited protobuf field. */
export function field(number: number, value: Buffer | string): Buffer {
  const bytes = Buffer.from(value);
  return Buffer.concat([varint(number * 8 + 2), varint(bytes.length), bytes]);
}

/** One entry of `state.bin`. */
export function stateEntry(key: string, value: Buffer | string = 'encrypted'): Buffer {
  const message = Buffer.concat([field(1, key), field(2, value)]);
  return Buffer.concat([varint(message.length), message]);
}
