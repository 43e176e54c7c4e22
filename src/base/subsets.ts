/** All subsets of a size. Those that need only the first items come first. */
export function* subsets<T>(items: readonly T[], size: number): Generator<T[]> {
  for (const [at, last] of items.entries()) {
    for (const rest of size === 1 ? [[]] : subsets(items.slice(0, at), size - 1)) yield [...rest, last];
  }
}
