import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import type { Limits } from '../../history/retention-limits.ts';
import { copyBackups, type CopyInput, type CopyResult } from '../operations/copy/copy.ts';
import { selectBackup } from '../repository/select.ts';
import { addBackup, emptyStore, NOW, repositoryIn } from './backups.ts';

/** Both ends of a copy, the keys of the source's backups, and a function that runs the copy. */
interface Stores {
  readonly from: MemoryStore;
  readonly to: MemoryStore;
  readonly keys: [string, string, string, ...string[]];
  readonly copy: (limits?: Limits, more?: Partial<CopyInput>) => Promise<CopyResult>;
}

/** One hour in milliseconds. */
export const HOUR = 3_600_000;
/** A signal that is never aborted. */
export const { signal } = new AbortController();

/** A source with hourly backups, oldest first, and an empty destination. */
export async function stores(count: number): Promise<Stores> {
  const from = emptyStore();
  const to = emptyStore();
  const keys: string[] = [];
  for (let at = 0; at < count; at += 1) keys.push(await addBackup(from, (count + 5 - at) * HOUR, 100 + at));
  const copy = (limits: Limits = {}, more: Partial<CopyInput> = {}): Promise<CopyResult> =>
    copyBackups({
      source: repositoryIn(from),
      destination: repositoryIn(to),
      policy: { abandonedAfter: 24 * HOUR, ...limits },
      now: NOW,
      dryRun: false,
      log: () => undefined,
      progress: () => undefined,
      signal,
      ...more,
    });
  return { from, to, keys: keys as [string, string, string, ...string[]], copy };
}

/** The requests that changed a store since the last call. */
export const writes = ({ requests }: MemoryStore): string[] =>
  requests.splice(0).filter((each) => /^(put|delete|begin)/.test(each));

/** What `latest` warns of. */
export async function warningsIn(store: MemoryStore, before?: Date): Promise<string[]> {
  const found: string[] = [];
  const selector = { wanted: 'latest', withoutManifest: false, now: NOW, ignorePredecessor: true, before };
  await selectBackup(repositoryIn(store), { ...selector, warn: (text) => found.push(String(text)) }, signal);
  return found;
}
