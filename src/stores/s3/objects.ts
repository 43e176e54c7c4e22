import type { Readable } from 'node:stream';
import { type _Object, GetObjectCommand, type GetObjectCommandOutput } from '@aws-sdk/client-s3';
import { Failure } from '../../base/failure.ts';
import { isArchiveClass, type ObjectBody, type ObjectInfo } from '../store.ts';
import type { S3Requests } from './client.ts';

interface ObjectRead {
  readonly key: string;
  /** The version to read. The default is the current one. */
  readonly versionId?: string;
  /** Finds its size for a gateway that sends no `Content-Length`; undefined if the object is gone. */
  readonly size: () => Promise<number | undefined>;
  readonly signal: AbortSignal;
}

/** Reads an object. In a versioned bucket, the result names the version. */
export async function readObject(
  requests: S3Requests,
  { key, versionId, size, signal }: ObjectRead,
): Promise<ObjectBody & { readonly versionId: string | undefined }> {
  const purpose = {
    permission: versionId === undefined ? 's3:GetObject' : 's3:GetObjectVersion',
    key,
    signal,
  };
  const object = { Bucket: requests.bucket, Key: key, VersionId: versionId };
  const get = (range: { Range?: string; IfMatch?: string | undefined } = {}): Promise<GetObjectCommandOutput> =>
    requests.client.send(new GetObjectCommand({ ...object, ...range }), { abortSignal: signal });
  const first = await requests.run(purpose, () => get());
  const bytes = first.ContentLength ?? (await sizeBeside(first.Body as Readable, requests.uriOf(key), size));
  const chunks = requests.resume(first.Body as Readable, {
    ...purpose,
    bytes,
    // The ETag pins the content: what comes now belongs to what came before.
    openAt: async (offset) => (await get({ Range: `bytes=${offset}-`, IfMatch: first.ETag })).Body as Readable,
  });
  return { bytes, chunks, versionId: first.VersionId };
}

/**
 * Finds the size of an object whose response names none. Without it, an object that was cut off could pass for a whole
 * one.
 */
async function sizeBeside(body: Readable, uri: string, size: ObjectRead['size']): Promise<number> {
  // An error that comes meanwhile is thrown when the body is read.
  body.on('error', () => undefined);
  try {
    const bytes = await size();
    if (bytes === undefined) throw new Failure('object-missing', `${uri}: was deleted while it was read`);
    return bytes;
  } catch (error) {
    body.destroy();
    throw error;
  }
}

/** An entry of a list of objects or versions. */
export function infoOf({ Key, Size, LastModified, StorageClass }: _Object): ObjectInfo {
  const info = { key: Key ?? '', bytes: Size ?? 0, modified: LastModified ?? new Date(0) };
  return isArchiveClass(StorageClass) ? { ...info, archived: true } : info;
}
