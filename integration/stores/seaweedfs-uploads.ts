import { randomBytes } from 'node:crypto';
import { ListMultipartUploadsCommand } from '@aws-sdk/client-s3';
import { expect, test } from '@jest/globals';
import type { SeenRequest } from '../faults/proxy.ts';
import type { S3Server } from '../servers/s3-server.ts';
import { until } from '../servers/until.ts';
import { anyKey, neverAborted, openFor } from './backups.ts';
import { watched } from './watched.ts';

const PART = 5 * 2 ** 20;
const NOTHING = { ended: [], finished: [] };
const inHours = (hours: number): Date => new Date(Date.now() + hours * 3_600_000);
const isListOfParts = ({ method, query }: SeenRequest): boolean => method === 'GET' && query.has('uploadId');

/**
 * Declares the tests of stale uploads on SeaweedFS. They share the server of the contract, because it starts slowly.
 */
export function testUploadsWithoutStartTime(server: () => S3Server): void {
  test('aborting stale uploads leaves the running copy of an old backup, and an upload that has no part yet', async () => {
    const Bucket = await server().newBucket();
    const store = await openFor(server().target(Bucket, { partSize: PART }), server().credentials);
    const empty = await store.begin('ns/new/one.snap', neverAborted);
    const copy = await store.begin('ns/old/20200101T030000.000Z-scheduled-56153d23.snap', neverAborted);
    await copy.write(randomBytes(PART + 1));
    const { Uploads = [] } = await server().client.send(new ListMultipartUploadsCommand({ Bucket }));
    expect(Uploads.map(({ Initiated }) => Initiated)).toEqual([undefined, undefined]);

    expect(await store.abortStaleUploads('ns/', inHours(-1), neverAborted, anyKey)).toEqual(NOTHING);
    expect(await store.abortStaleUploads('ns/new/', inHours(1), neverAborted, anyKey)).toEqual(NOTHING);
    await empty.write(Buffer.from('late'));
    expect(await empty.commit()).toMatchObject({ bytes: 4 });
    expect(await copy.commit()).toMatchObject({ bytes: PART + 1 });
  });

  test('an upload whose age cannot be read is not aborted, and the missing permission is named', async () => {
    await using behind = await watched(server());
    const store = await openFor({ ...behind.target, partSize: PART }, server().credentials);
    const left = await store.begin('ns/left.snap', neverAborted);
    await left.write(randomBytes(PART + 1));
    const refuse = (status: number, code: string): unknown =>
      behind.proxy.inject({
        when: isListOfParts,
        respondWith: { status, body: `<Error><Code>${code}</Code></Error>` },
        times: 1,
      });

    refuse(404, 'NoSuchUpload');
    expect(await store.abortStaleUploads('ns/', inHours(1), neverAborted, anyKey)).toEqual(NOTHING);
    refuse(403, 'AccessDenied');
    await expect(store.abortStaleUploads('ns/', inHours(1), neverAborted, anyKey)).rejects.toThrow(
      's3:ListMultipartUploadParts',
    );
    await until('the upload is aborted', async () => {
      const { ended } = await store.abortStaleUploads('ns/', inHours(1), neverAborted, anyKey);
      return ended.includes('ns/left.snap');
    });
    await left.abort();
  });
}
