/**
 * Whether a server serves requests. `sys/health` does not show that: it bypasses the audit devices, and a server that
 * fails to become active reports itself as a healthy standby.
 */
import { asFailure } from '../base/failure.ts';
import { withNodes } from './leader.ts';
import type { ClusterAccess, OpenBaoNode } from './node.ts';
import { Refused } from './refusal.ts';
import { readState } from './state.ts';

/**
 * The path that a probe reads. It passes the audit devices and the router like any request, but needs no token and
 * writes nothing.
 */
export const PROBE_PATH = 'sys/internal/ui/mounts';

/** Milliseconds for the whole probe. It has to end before the timeout of its single requests. */
const PROBE_TIMEOUT_MS = 8_000;

/**
 * What a probe has found:
 * - `serves`: the server leads, and has responded
 * - `fails`: it leads, and has responded with an error of its own, or not at all
 * - `not-leader`: it is a standby or sealed
 * - `unknown`: it was not reached, or a quota has rejected the request
 */
export type Probe =
  { readonly outcome: 'serves' } | { readonly outcome: 'fails' | 'not-leader' | 'unknown'; readonly problem: string };

/** Sends a real request to the server at one address. Rejects only if `signal` is aborted. */
export async function probeServer(access: ClusterAccess, address: string, signal: AbortSignal): Promise<Probe> {
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(PROBE_TIMEOUT_MS)]);
  const [found] = await withNodes({ ...access, addresses: [address] }, (nodes) =>
    Promise.all(nodes.map((node) => probe(node, deadline))),
  );
  signal.throwIfAborted();
  return found ?? { outcome: 'unknown', problem: 'has no address' };
}

async function probe(node: OpenBaoNode, deadline: AbortSignal): Promise<Probe> {
  const { role, description } = await readState(node, deadline);
  if (role === 'unknown') return { outcome: 'unknown', problem: description };
  const response = await request(node, deadline);
  if (role === 'active') return response;
  // From OpenBao 2.5 on, a standby may respond by itself.
  const problem = response.outcome === 'fails' ? `${description}, and ${response.problem}` : description;
  return { outcome: 'not-leader', problem };
}

async function request(node: OpenBaoNode, deadline: AbortSignal): Promise<Probe> {
  try {
    await node.request('GET', PROBE_PATH, { signal: deadline });
    return { outcome: 'serves' };
  } catch (error) {
    // It has just reported its state, so the network is not the cause. An audit device may block.
    if (deadline.aborted)
      return { outcome: 'fails', problem: `does not answer requests within ${PROBE_TIMEOUT_MS / 1_000} s` };
    if (!(error instanceof Refused)) return { outcome: 'unknown', problem: asFailure(error).message };
    const { httpStatus = 0, serverText } = error;
    const problem = `answers requests with ${httpStatus} "${serverText}"`;
    if (httpStatus === 429) return { outcome: 'unknown', problem };
    return httpStatus >= 400 && httpStatus < 500 ? { outcome: 'serves' } : { outcome: 'fails', problem };
  }
}
