/** Reads each source or storage only once. Otherwise each of thousands of items would read again what they all need. */
export function oncePer<Of extends object, T>(read: (of: Of) => T): (of: Of) => T {
  const results = new WeakMap<Of, T>();
  return (of) => results.getOrInsertComputed(of, read);
}
