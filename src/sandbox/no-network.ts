import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Failure, messageOf } from '../base/failure.ts';

/** The seccomp ID of each architecture, and its numbers of the filtered system calls. */
const PROCESSORS = {
  x64: { arch: 0xc000003e, socket: 41, connect: 42, sendto: 44, sendmsg: 46, sendmmsg: 307 },
  arm64: { arch: 0xc00000b7, socket: 198, connect: 203, sendto: 206, sendmsg: 211, sendmmsg: 269 },
} as const;
/** io_uring can open connections without any of the calls above. */
const IO_URING_SETUP = 425;
/** System call numbers from here on belong to the x32 ABI. */
const X32 = 0x40000000;

const FAMILY = { unix: 1, inet: 2, inet6: 10, netlink: 16 } as const;
const SOCK_STREAM = 1;
const SOCK_TYPE_MASK = 0xf;
/** Minimum size of an IP socket address. A netlink address, used to list interfaces, is smaller. */
const IP_ADDRESS_BYTES = 16;
const MSG_FASTOPEN = 0x20000000;

const LOAD = 0x20;
const AND = 0x54;
const IF_EQUAL = 0x15;
const IF_AT_LEAST = 0x35;
const IF_ANY_BIT = 0x45;
const RETURN = 0x06;
const ALLOW = 0x7fff0000;
/** The call fails with EACCES. */
const REFUSE = 0x0005000d;

/** Offsets in `seccomp_data`: system call number, architecture and arguments. */
const NUMBER = 0;
const PROCESSOR = 4;
const argument = (index: number): number => 16 + 8 * index;

/** A BPF instruction. `yes` and `no` are the labels that a comparison jumps to; the default is the next instruction. */
interface Step {
  readonly label?: string;
  readonly code: number;
  readonly value: number;
  readonly yes?: string;
  readonly no?: string;
}

/**
 * Builds a seccomp filter. A program under it, and its children, can listen but cannot open any connection.
 */
export function networkFilter(processor: keyof typeof PROCESSORS): Buffer {
  const calls = PROCESSORS[processor];
  const steps: Step[] = [
    { code: LOAD, value: PROCESSOR },
    { code: IF_EQUAL, value: calls.arch, no: 'refuse' },
    { code: LOAD, value: NUMBER },
    { code: IF_AT_LEAST, value: X32, yes: 'refuse' },
    { code: IF_EQUAL, value: IO_URING_SETUP, yes: 'refuse' },
    { code: IF_EQUAL, value: calls.sendmmsg, yes: 'refuse' },
    { code: IF_EQUAL, value: calls.connect, yes: 'refuse' },
    { code: IF_EQUAL, value: calls.sendto, yes: 'sendto' },
    { code: IF_EQUAL, value: calls.sendmsg, yes: 'sendmsg' },
    { code: IF_EQUAL, value: calls.socket, no: 'allow' },
    { code: LOAD, value: argument(0) },
    { code: IF_EQUAL, value: FAMILY.unix, yes: 'allow' },
    { code: IF_EQUAL, value: FAMILY.netlink, yes: 'allow' },
    { code: IF_EQUAL, value: FAMILY.inet, yes: 'inet' },
    { code: IF_EQUAL, value: FAMILY.inet6, no: 'refuse' },
    // A stream is needed to listen. Datagrams would get out without a connection.
    { label: 'inet', code: LOAD, value: argument(1) },
    { code: AND, value: SOCK_TYPE_MASK },
    { code: IF_EQUAL, value: SOCK_STREAM, yes: 'allow', no: 'refuse' },
    { label: 'sendto', code: LOAD, value: argument(5) },
    { code: IF_AT_LEAST, value: IP_ADDRESS_BYTES, yes: 'refuse', no: 'allow' },
    { label: 'sendmsg', code: LOAD, value: argument(2) },
    { code: IF_ANY_BIT, value: MSG_FASTOPEN, yes: 'refuse', no: 'allow' },
    { label: 'allow', code: RETURN, value: ALLOW },
    { label: 'refuse', code: RETURN, value: REFUSE },
  ];
  return Buffer.concat(steps.map((step, index) => encode(step, index, steps)));
}

function encode({ code, value, yes, no }: Step, index: number, steps: readonly Step[]): Buffer {
  const skip = (label?: string): number =>
    label === undefined ? 0 : steps.findIndex((step) => step.label === label) - index - 1;
  const bytes = Buffer.alloc(8);
  bytes.writeUInt16LE(code, 0);
  bytes.writeUInt8(skip(yes), 2);
  bytes.writeUInt8(skip(no), 3);
  bytes.writeUInt32LE(value, 4);
  return bytes;
}

/** A command line that runs a program with restrictions. */
export type Confine = (program: string, ...args: readonly string[]) => readonly [string, readonly string[]];

/** The kernel kills the program when this process ends, because it has a cluster's keys in memory. */
function setpriv(...options: readonly string[]): Confine {
  const own = join(dirname(process.execPath), 'setpriv');
  return (program, ...args) => [
    existsSync(own) ? own : 'setpriv',
    ['--no-new-privs', '--pdeathsig=KILL', ...options, program, ...args],
  ];
}

/** Name of the filter in the folder of a sandbox. */
export const FILTER_FILE = 'no-network.bpf';

/** For a server that has no data to act on. */
export const withNetwork: Confine = setpriv();

/**
 * Prepares to run programs without a network, and verifies the isolation: a probe must fail to reach an open port.
 * @param folder for the filter
 * @throws {Failure} `config` if this machine has no `setpriv` that supports filters; `network-open` if the network stays open
 */
export async function confineNetwork(folder: string, signal: AbortSignal): Promise<Confine> {
  const filter = join(folder, FILTER_FILE);
  await writeFile(filter, networkFilter(process.arch as keyof typeof PROCESSORS));
  const confine = setpriv('--seccomp-filter', filter);
  await verifyIsolation(confine, signal);
  return confine;
}

/** Prints why a connection to a port of this machine failed, or that it did not. */
const PROBE = `require('node:net').connect(Number(process.argv[1]), '127.0.0.1')
  .on('connect', () => { console.log('connected'); process.exit(); })
  .on('error', ({ code }) => console.log(code))`;

async function verifyIsolation(confine: Confine, signal: AbortSignal): Promise<void> {
  const open = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  try {
    await once(open, 'listening');
    const { port } = open.address() as AddressInfo;
    const [program, args] = confine(process.execPath, '-e', PROBE, String(port));
    const probe = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], signal });
    const [stdout, stderr] = await Promise.all([
      text(probe.stdout),
      text(probe.stderr),
      once(probe, 'spawn'),
    ]).catch((error: unknown) => {
      signal.throwIfAborted();
      throw notConfined(messageOf(error));
    });
    const result = stdout.trim();
    if (result === 'EACCES') return;
    if (result === '') throw notConfined(stderr.trim());
    throw new Failure(
      'network-open',
      `the network of the sandbox is open: a connection ended with "${result}"`,
      {
        hint: 'The sandbox was not started, since it could revoke leases of the live cluster. Run it on Linux with seccomp.',
      },
    );
  } finally {
    open.close();
  }
}

function notConfined(reason: string): Failure {
  return new Failure('config', `setpriv: cannot run a program without a network: ${reason}`, {
    hint: 'It needs util-linux 2.40 or later, which the image of the backup executor has.',
  });
}
