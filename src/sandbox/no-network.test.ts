import { expect, test } from '@jest/globals';
import { networkFilter } from './no-network.ts';

const ALLOWED = 0x7fff0000;
const REFUSED = 0x0005000d;

/** Runs a filter as the kernel does: on the number of a system call, the processor, and the arguments. */
function runFilter(filter: Buffer, processor: number, call: number, ...args: number[]) {
  const words = Buffer.alloc(64);
  words.writeUInt32LE(call, 0);
  words.writeUInt32LE(processor, 4);
  args.forEach((value, index) => words.writeUInt32LE(value, 16 + 8 * index));
  let accumulator = 0;
  for (let at = 0; ; at += 1) {
    const code = filter.readUInt16LE(at * 8);
    const value = filter.readUInt32LE(at * 8 + 4);
    const skip = (matches: boolean) => (at += filter.readUInt8(at * 8 + (matches ? 2 : 3)));
    if (code === 0x06) return value;
    else if (code === 0x20) accumulator = words.readUInt32LE(value);
    else if (code === 0x54) accumulator &= value;
    else if (code === 0x15) skip(accumulator === value);
    else if (code === 0x35) skip(accumulator >= value);
    else if (code === 0x45) skip((accumulator & value) !== 0);
    else throw new Error(`unknown instruction ${code}`);
  }
}

const STREAM = 1;
const DATAGRAM = 2;
const CLOSE_ON_EXEC = 0o2000000;

test.each([
  ['x64', 0xc000003e, { socket: 41, connect: 42, sendto: 44, sendmsg: 46, read: 0 }],
  ['arm64', 0xc00000b7, { socket: 198, connect: 203, sendto: 206, sendmsg: 211, read: 63 }],
] as const)('on %s outgoing IP traffic is refused, and everything else is allowed', (name, processor, call) => {
  const filter = networkFilter(name);
  const verdict = (number: number, ...args: number[]) => runFilter(filter, processor, number, ...args);
  expect(verdict(call.read, 3, 0, 100)).toBe(ALLOWED);
  // To listen on IPv4 and IPv6, and on Unix sockets, and to read names of interfaces.
  for (const [family, type] of [
    [2, STREAM],
    [10, STREAM],
    [1, DATAGRAM],
    [16, 3],
  ] as const)
    expect(verdict(call.socket, family, type | CLOSE_ON_EXEC)).toBe(ALLOWED);
  for (const [family, type] of [
    [2, DATAGRAM],
    [10, DATAGRAM],
    [2, 3],
    [17, 3],
    [40, STREAM],
  ] as const)
    expect(verdict(call.socket, family, type | CLOSE_ON_EXEC)).toBe(REFUSED);
  expect(verdict(call.connect, 3, 0, 11)).toBe(REFUSED);
  expect(verdict(call.connect, 3, 0, 16)).toBe(REFUSED);
  expect(verdict(call.connect, 3, 0, 28)).toBe(REFUSED);
  expect(verdict(call.sendto, 3, 0, 10, 0, 0, 0)).toBe(ALLOWED);
  expect(verdict(call.sendto, 3, 0, 10, 0x20000000, 0, 16)).toBe(REFUSED);
  expect(verdict(call.sendmsg, 3, 0, 0)).toBe(ALLOWED);
  expect(verdict(call.sendmsg, 3, 0, 0x20000000)).toBe(REFUSED);
  // io_uring and other architectures have their own system calls.
  expect(verdict(425)).toBe(REFUSED);
  expect(runFilter(filter, 0x40000003, call.read)).toBe(REFUSED);
});
