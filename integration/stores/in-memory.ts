import { setImmediate } from 'node:timers/promises';
import { Bucket, type BucketOptions } from '../../simulation/store/bucket.ts';
import { MemoryStore, type StoreClient } from '../../simulation/store/memory-store.ts';
import { PART_SIZE } from './contract.ts';

/** A bucket in memory with this machine's clock, which the real servers have too. */
export function newBucket(options?: BucketOptions): Bucket {
  return new Bucket(Date, options);
}

/** A client whose requests take a turn of the event loop, so that a test can act between them. */
export function openInMemory(bucket: Bucket, client: StoreClient = {}): MemoryStore {
  const send = <T>(handle: () => T): Promise<T> => setImmediate().then(handle);
  return new MemoryStore(bucket, { partSize: PART_SIZE, send, ...client });
}
