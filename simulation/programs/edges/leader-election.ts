/** Takes the place of the leader election: there is one operator, and renewing its lease would be most of the work. */
export function whileLeading(
  _options: unknown,
  work: (leading: AbortSignal, lost: AbortSignal) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  return work(signal, new AbortController().signal);
}
