import { IMAGES } from '../../emulators/images.ts';
import { container, copies, publishedAddress } from './container.ts';
import { KEYS, S3Server } from './s3-server.ts';

const PORT = 8333;

/** Starts a real SeaweedFS: an implementation of S3 that shares no code with MinIO, and the store of the samples. */
export async function startSeaweedFs(): Promise<S3Server> {
  const started = await container(IMAGES.seaweedfs, PORT, { path: '/healthz', tls: false })
    .withEntrypoint(['weed'])
    .withCommand([
      'server',
      '-dir=/data',
      // Each bucket takes seven volumes, which are empty files at first.
      '-volume.max=1000',
      '-master.telemetry=false',
      '-ip=127.0.0.1',
      '-s3',
      '-s3.ip.bind=0.0.0.0',
      '-s3.port.iceberg=0',
    ])
    .withUser('0')
    .withEnvironment({ AWS_ACCESS_KEY_ID: KEYS.accessKeyId, AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey })
    .withCopyContentToContainer(copies({ '/data/.keep': '', '/tmp/.keep': '' }))
    .start();
  const address = publishedAddress(started, PORT, false);
  return new S3Server('SeaweedFS', { address, ca: undefined, resource: started });
}
