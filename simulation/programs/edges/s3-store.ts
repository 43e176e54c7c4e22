import type { Target } from '../../../src/api/target.ts';
import { Failure } from '../../../src/base/failure.ts';
import type { StaleUploads, StoreAccess } from '../../../src/stores/store.ts';
import { MemoryStore } from '../../store/memory-store.ts';
import { host } from './host.ts';

/** Takes the place of the client for S3. */
export class S3Store extends MemoryStore {
  constructor(target: Target, { credentials }: StoreAccess) {
    const { process, outside } = host();
    const found = outside.bucket(target.bucket, credentials['accessKeyId'] ?? process.launch.env.AWS_ACCESS_KEY_ID);
    if (found === undefined) throw new Failure('bucket-missing', `${target.bucket}: there is no such bucket`);
    super(found.bucket, {
      location: `s3://${target.bucket}`,
      rights: found.rights,
      send: (handle) => process.request(() => outside.asProcess(process, handle)),
      wrote: () => process.wrote(),
    });
  }

  /** How the releases up to c0d98c8 abort stale uploads. */
  sweep(prefix: string, before: Date, signal: AbortSignal): Promise<StaleUploads> {
    return this.abortStaleUploads(prefix, before, signal, () => true);
  }
}

/** How the first release opens it. Its `sweep` returns only the keys. */
export function openS3(target: Target, access: StoreAccess): object {
  const store = new S3Store(target, access);
  const sweep = store.sweep.bind(store);
  return Object.assign(store, {
    sweep: async (...args: Parameters<typeof sweep>) => (await sweep(...args)).ended,
  });
}
