import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Failure, messageOf } from '../base/failure.ts';
import { type Confine, type Launcher, launchers } from './launchers.ts';

/** The seccomp ID of each architecture, and its numbers of the filtered system calls. */
const PROCESSORS = {
  x64: { arch: 0xc000003e, socket: 41, connect: 42, sendto: 44, sendmsg: 46, sendmmsg: 307 },
  arm64: { arch: 0xc00000b7, socket: 198, connect: 203, sendto: 206, sendmsg: 211, sendmmsg: 269 },
} as const;
/** The number of the system call `io_uring_setup`. io_uring can open connections without any call in `PROCESSORS`. */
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
interface Instruction {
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
  const steps: Instruction[] = [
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

function encode({ code, value, yes, no }: Instruction, index: number, steps: readonly Instruction[]): Buffer {
  const skip = (label?: string): number =>
    label === undefined ? 0 : steps.findIndex((step) => step.label === label) - index - 1;
  const bytes = Buffer.alloc(8);
  bytes.writeUInt16LE(code, 0);
  bytes.writeUInt8(skip(yes), 2);
  bytes.writeUInt8(skip(no), 3);
  bytes.writeUInt32LE(value, 4);
  return bytes;
}

/** Name of the filter in the folder of a sandbox. */
const FILTER_FILE = 'no-network.bpf';

/** The two ways to run a server. */
export interface Confinement {
  readonly withoutNetwork: Confine;
  /** For a server that has no data to act on. */
  readonly withNetwork: Confine;
}

/** Input of {@link confineNetwork}. */
export interface ConfinementInput {
  /** The folder that gets the file of the filter. */
  readonly folder: string;
  /** The command that repeats the run in our image. */
  readonly containerCommand?: (() => string) | undefined;
  readonly signal: AbortSignal;
}

/**
 * Prepares to run programs without a network, and verifies the isolation: a probe must fail to reach an open port.
 * @param candidates the first that runs the probe is used
 * @throws {Failure} `config` if none of them can load a filter on this machine; `network-open` if the network stays
 * open
 */
export async function confineNetwork(
  { folder, containerCommand, signal }: ConfinementInput,
  candidates: readonly Launcher[] = launchers(),
): Promise<Confinement> {
  if (process.platform !== 'linux' || !(process.arch in PROCESSORS))
    throw notConfined([`this is ${process.platform} on ${process.arch}`], containerCommand);
  const filter = join(folder, FILTER_FILE);
  await writeFile(filter, networkFilter(process.arch as keyof typeof PROCESSORS));
  const problems: string[] = [];
  for (const { name, confine } of candidates) {
    const problem = await verifyIsolation(confine(filter), signal);
    if (problem === undefined) return { withoutNetwork: confine(filter), withNetwork: confine() };
    problems.push(`${name}: ${problem.replace(`${name}: `, '')}`);
  }
  throw notConfined(problems, containerCommand);
}

/** Prints why a connection to a port of this machine failed, or that it did not. */
const PROBE = `require('node:net').connect(Number(process.argv[1]), '127.0.0.1')
  .on('connect', () => { console.log('connected'); process.exit(); })
  .on('error', ({ code }) => console.log(code))`;

/** @returns why the probe did not run; undefined if it ran, and was refused */
async function verifyIsolation(confine: Confine, signal: AbortSignal): Promise<string | undefined> {
  const open = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  try {
    await once(open, 'listening');
    const { result, problem } = await runProbe(confine, (open.address() as AddressInfo).port, signal);
    if (result === 'EACCES') return undefined;
    if (result === '') return problem;
    throw new Failure('network-open', `the network of the sandbox is open: a connection ended with "${result}"`, {
      hint:
        'The sandbox was not started, since it could revoke leases of the live cluster. ' +
        'Run it on Linux with seccomp.',
    });
  } finally {
    open.close();
  }
}

async function runProbe(
  confine: Confine,
  port: number,
  signal: AbortSignal,
): Promise<{ readonly result: string; readonly problem: string }> {
  const [program, args] = confine(process.execPath, '-e', PROBE, String(port));
  try {
    // The launcher starts as it will for a server, without the user's options for Perl or Node.
    const { PATH, LD_LIBRARY_PATH } = process.env;
    const probe = spawn(program, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { PATH, LD_LIBRARY_PATH },
      signal,
    });
    const [stdout, stderr] = await Promise.all([text(probe.stdout), text(probe.stderr), once(probe, 'close')]);
    return { result: stdout.trim(), problem: stderr.trim().split('\n')[0] || 'ended without a message' };
  } catch (error) {
    signal.throwIfAborted();
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
    return { result: '', problem: isMissing ? 'not installed' : messageOf(error) };
  }
}

function notConfined(problems: readonly string[], containerCommand?: () => string): Failure {
  const needs = 'It needs Linux with seccomp, and one of Perl, Python 3 and util-linux 2.40 or later.';
  return new Failure('config', `cannot run a sandbox without a network here (${problems.join('; ')})`, {
    hint: containerCommand === undefined ? needs : `${needs} Or run it in our image:\n\n${containerCommand()}`,
  });
}
