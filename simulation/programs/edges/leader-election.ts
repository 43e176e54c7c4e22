import type { Term } from '../../../src/kube/leader-election.ts';

/** Takes the place of the leader election: there is one operator, and renewing its lease would be most of the work. */
export function wheneverLeading(
  _options: unknown,
  work: (term: Term) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  return work({ leading: signal, lost: new AbortController().signal, requireLease: () => undefined });
}
