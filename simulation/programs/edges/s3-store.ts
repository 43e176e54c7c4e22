import type { Target } from '../../../src/api/target.ts';
import { Failure } from '../../../src/base/failure.ts';
import type { StoreAccess } from '../../../src/stores/store.ts';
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
}
