/** Requests that are sent to a server at the same time. */
const CONCURRENCY = 8;

/**
 * Runs a task for each item, several at a time and starting in order. After the first error no further task starts, and
 * the running ones are awaited before it is thrown.
 */
export async function forEachConcurrently<T>(
  items: Iterable<T>,
  task: (item: T) => Promise<void>,
  concurrency = CONCURRENCY,
): Promise<void> {
  const errors: unknown[] = [];
  const queue = [...items].values();
  const work = async (): Promise<void> => {
    for (const item of queue) {
      if (errors.length > 0) return;
      await task(item).catch((error: unknown) => errors.push(error));
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  if (errors.length > 0) throw errors[0];
}
