/** Measures a program and its children. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';

/** The resources that a program used. */
export interface Usage {
  readonly seconds: number;
  /** In user and system mode, with all threads and children. */
  readonly cpuSeconds: number;
  /** Resident size of the largest process. */
  readonly peakBytes: number;
}

/**
 * Milliseconds between two samples of the memory. The kernel keeps the peak, so only the last interval can be missed.
 */
const SAMPLE_INTERVAL_MS = 25;
const TICKS_PER_SECOND = 100;

/**
 * Runs a program and discards its output. No other child of this process may end meanwhile: its CPU time would count.
 */
export async function measure([program = '', ...args]: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Usage> {
  const start = performance.now();
  const cpuBefore = childrenCpuSeconds();
  const child = spawn(program, args, {
    env: { PATH: process.env.PATH, ...env },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const errors = text(child.stderr);
  let peakBytes = 0;
  const sampler = setInterval(() => (peakBytes = Math.max(peakBytes, peakOf(`${child.pid}`))), SAMPLE_INTERVAL_MS);
  const [code] = (await once(child, 'close').finally(() => clearInterval(sampler))) as [number | null];
  if (code !== 0) throw new Error(`${program} ${args[0] ?? ''} ended with ${code ?? 'a signal'}\n${await errors}`);
  const seconds = (performance.now() - start) / 1_000;
  return { seconds, cpuSeconds: childrenCpuSeconds() - cpuBefore, peakBytes };
}

/** The usage of programs that ran one after the other. */
export function total(...steps: readonly Usage[]): Usage {
  return steps.reduce((sum, step) => ({
    seconds: sum.seconds + step.seconds,
    cpuSeconds: sum.cpuSeconds + step.cpuSeconds,
    peakBytes: Math.max(sum.peakBytes, step.peakBytes),
  }));
}

/** CPU time of all children that have ended: the fields `cutime` and `cstime`. */
function childrenCpuSeconds(): number {
  const fields = readFileSync('/proc/self/stat', 'latin1').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[13]) + Number(fields[14])) / TICKS_PER_SECOND;
}

/** The largest resident size that a process has had, without its children. */
export function ownPeakOf(pid: string): number {
  return Number(/VmHWM:\s+(\d+)/.exec(readOfProcess(pid, 'status'))?.[1] ?? 0) * 1_024;
}

function peakOf(pid: string): number {
  const children = readOfProcess(pid, `task/${pid}/children`).match(/\d+/g) ?? [];
  return Math.max(ownPeakOf(pid), ...children.map(peakOf));
}

function readOfProcess(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1');
  } catch {
    // The process has just ended.
    return '';
  }
}
