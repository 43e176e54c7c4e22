import { messageOf } from '../../../src/base/failure.ts';
import { retry } from '../../../src/base/time.ts';
import { rescueCommand } from '../../../src/kubectl/commands/rescue.ts';
import { openAccess } from '../../../src/kubectl/connection/access.ts';

/** The kinds that a rescue changes. It also writes Jobs, but only to read the bucket. */
const CHANGED = ['PersistentVolume', 'PersistentVolumeClaim', 'Pod'];

/**
 * Runs the plugin's `rescue` in this process, and stops it after its first write that no earlier run has made. Each
 * write reaches the real cluster.
 * @param earlier the writes of earlier runs
 * @returns that write, such as `delete Pod bao-0`
 */
export function rescueUntilNewWrite(
  namespace: string,
  args: readonly string[],
  earlier: readonly string[],
): Promise<string> {
  // While a replaced member starts, the command asks its user to wait and to run it again.
  const shouldRetry = (error: unknown): boolean => messageOf(error).includes('that may be a restart');
  return retry(() => runOnce(namespace, args, earlier), { attempts: 6, firstDelay: 3_000, shouldRetry });
}

async function runOnce(namespace: string, args: readonly string[], earlier: readonly string[]): Promise<string> {
  const stop = new AbortController();
  const { signal } = stop;
  const wrote = (write: string): void => {
    if (!earlier.includes(write)) stop.abort(new Error(write));
    signal.throwIfAborted();
  };
  const access = await openAccess({ namespace: [namespace] }, process.env, signal);
  const { client } = access;
  const patch = client.patch.bind(client);
  const remove = client.delete.bind(client);
  const after = async <T>(verb: string, kind: string, name: string, request: Promise<T>): Promise<T> => {
    const result = await request;
    if (CHANGED.includes(kind)) wrote(`${verb} ${kind} ${name}`);
    return result;
  };
  client.patch = (kind, ref, ...rest) => after('patch', kind.kind, ref.name, patch(kind, ref, ...rest));
  client.delete = (kind, ref, ...rest) => after('delete', kind.kind, ref.name, remove(kind, ref, ...rest));
  const command = rescueCommand({
    process,
    version: '',
    signal,
    connect: () => Promise.resolve(access),
    log: (line) => {
      if (typeof line === 'string' && line.includes(': copied its data')) wrote('copy');
    },
    print: () => undefined,
    output: () => undefined,
  });
  try {
    await command.parseAsync([...args], { from: 'user' });
  } catch (error) {
    if (error === signal.reason) return (error as Error).message;
    throw error;
  } finally {
    access.close();
  }
  throw new Error(`the rescue has ended without a write after these: ${earlier.join(', ')}`);
}
