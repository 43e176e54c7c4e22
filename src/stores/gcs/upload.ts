import { crc32c } from '../../base/crc32c.ts';
import { Failure } from '../../base/failure.ts';
import { encodeCrc } from '../common/checksum.ts';
import type { UploadPart } from '../common/parts.ts';
import type { UploadSteps } from '../common/upload.ts';
import { UploadLost } from '../failures.ts';
import { type GcsObject, type GcsRequests, GOOGLE, INCOMPLETE } from './client.ts';
import { GcsErrorResponse, gcsStatusOf, isObjectExisting, isSessionGone } from './failure.ts';

/** The statuses of Google's responses to a request that ends a session: done, or it was gone already. */
const ENDED = [499, 200, 204, 404, 410];

/** How far the store is: the bytes that it has saved, and the object once it is complete. */
interface Progress {
  readonly saved: number;
  readonly object?: GcsObject;
}

/**
 * One resumable upload: chunks one after the other, of which the last creates the object.
 *
 * Invariants:
 * - After a fault the store's progress is queried, and only the rest is sent: no byte is lost or doubled.
 * - Only the generation that this very session created is ever deleted.
 */
export class GcsUpload implements UploadSteps<GcsObject | undefined> {
  readonly #requests: GcsRequests;
  readonly #key: string;
  /** The address of the upload's session. */
  readonly #session: string;
  #crc = 0;
  /** Whether the last chunk was sent, so that the object may exist whatever the response was. */
  #finishing = false;
  #stored: GcsObject | undefined;

  private constructor(requests: GcsRequests, key: string, session: string) {
    this.#requests = requests;
    this.#key = key;
    this.#session = session;
  }

  /** Opens a session that can only create the object, never replace one. */
  static async begin(
    requests: GcsRequests,
    key: string,
    { storageClass, signal }: { storageClass: string | undefined; signal: AbortSignal },
  ): Promise<GcsUpload> {
    const file = requests.newFile(key, signal);
    const metadata = storageClass === undefined ? {} : { storageClass };
    const session = await requests.run({ permission: 'storage.objects.create', key, signal }, async () => {
      const [address] = await file.createResumableUpload({ metadata });
      if (!address) throw new GcsErrorResponse(200, 'no address to send the chunks to');
      // Some emulators, and proxies in front of Google, name only the path.
      return new URL(address, GOOGLE).href;
    });
    return new GcsUpload(requests, key, session);
  }

  /** Sends one chunk, and what is left of it again after a fault. */
  async send(part: UploadPart, signal: AbortSignal): Promise<void> {
    this.#crc = crc32c(part.body, this.#crc);
    this.#finishing = part.last;
    const end = part.offset + part.body.length;
    try {
      await this.#run(signal, async (attempt) => {
        let progress: Progress = attempt === 1 ? { saved: part.offset } : await this.#askProgress(signal);
        while (!progress.object && (progress.saved < end || part.last)) {
          progress = await this.#put(part, progress.saved, signal);
        }
        this.#stored = progress.object;
      });
    } catch (error) {
      if (!isSessionGone(error)) throw error;
      throw new UploadLost(this.#requests.uriOf(this.#key), { cause: error });
    }
  }

  /** Returns the object, which the last chunk has created already. */
  complete(): Promise<GcsObject | undefined> {
    return Promise.resolve(this.#stored);
  }

  /** Compares what the store computed of the whole object with what was sent. */
  verify(made: GcsObject | undefined, sent: number): Promise<string> {
    const expected = encodeCrc(this.#crc);
    const { size = 'unknown', crc32c: actual = 'unknown' } = made ?? {};
    if (Number(size) === sent && actual === expected) {
      return Promise.resolve('crc32c of the whole object, computed by the store');
    }
    const found = `has ${size} bytes with crc32c ${actual}, but ${sent} with ${expected} were sent`;
    return Promise.reject(new Failure('store-unproven', `${this.#requests.uriOf(this.#key)}: ${found}`));
  }

  /** Ends the session, or removes the object if the session has created it. */
  async remove(signal: AbortSignal): Promise<void> {
    const stored = this.#stored ?? (this.#finishing ? await this.#findStored(signal) : undefined);
    if (!stored) {
      const validateStatus = (status: number): boolean => ENDED.includes(status);
      await this.#run(signal, () =>
        this.#requests.send({ method: 'DELETE', url: this.#session, validateStatus }, signal),
      );
      return;
    }
    const preconditionOpts = { ifGenerationMatch: stored.generation };
    const file = this.#requests.bucket(signal).file(this.#key, { preconditionOpts });
    const purpose = { permission: 'storage.objects.delete', key: this.#key, signal };
    await this.#requests
      .runUnlessMissing(purpose, () => file.delete())
      .catch((error: unknown) => {
        // Another object is there now.
        if (!isObjectExisting(error)) throw error;
      });
  }

  /** The object if the session has created it; an ended or refused session has not. */
  async #findStored(signal: AbortSignal): Promise<GcsObject | undefined> {
    try {
      return (await this.#run(signal, () => this.#askProgress(signal))).object;
    } catch (error) {
      if ((gcsStatusOf(error) ?? 500) < 500) return undefined;
      throw error;
    }
  }

  /** Sends a chunk from the offset `from` on. */
  async #put(part: UploadPart, from: number, signal: AbortSignal): Promise<Progress> {
    const end = part.offset + part.body.length;
    if (from < part.offset || from > end) {
      const expected = `expected ${part.offset} to ${end}`;
      const uri = this.#requests.uriOf(this.#key);
      throw new Failure('store-failed', `${uri}: the store has ${from} bytes of the upload, ${expected}`);
    }
    const body = part.body.subarray(from - part.offset);
    const range = body.length === 0 ? '*' : `${from}-${end - 1}`;
    const headers = {
      'content-range': `bytes ${range}/${part.last ? end : '*'}`,
      // The store then refuses the object if its own checksum differs.
      ...(part.last && { 'x-goog-hash': `crc32c=${encodeCrc(this.#crc)}` }),
    };
    const progress = await this.#exchange(headers, signal, body);
    if (!progress.object && progress.saved <= from) throw new GcsErrorResponse(503, 'saved none of the bytes sent');
    return progress;
  }

  #askProgress(signal: AbortSignal): Promise<Progress> {
    return this.#exchange({ 'content-range': 'bytes */*' }, signal);
  }

  async #exchange(headers: Record<string, string>, signal: AbortSignal, body?: Buffer): Promise<Progress> {
    const validateStatus = (status: number): boolean => [200, 201, INCOMPLETE].includes(status);
    const request = { method: 'PUT', url: this.#session, headers, body: body ?? null, validateStatus };
    const response = await this.#requests.send<GcsObject>(request, signal);
    if (response.status !== INCOMPLETE) return { saved: Number(response.data.size), object: response.data };
    const last = /^bytes=0-(\d+)$/.exec(response.headers.get('range') ?? '')?.[1];
    return { saved: last === undefined ? 0 : Number(last) + 1 };
  }

  #run<T>(signal: AbortSignal, send: (attempt: number) => Promise<T>): Promise<T> {
    return this.#requests.run({ permission: 'storage.objects.create', key: this.#key, signal }, send);
  }
}
