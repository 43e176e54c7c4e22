import { Readable } from 'node:stream';
import { HeadObjectCommand, type HeadObjectCommandOutput, S3Client } from '@aws-sdk/client-s3';
import type { Target } from '../../api/target.ts';
import { Failure } from '../../base/failure.ts';
import { sliced } from '../common/connection.ts';
import { MEANINGS } from '../common/failure.ts';
import { type RequestPurpose, Requests } from '../common/requests.ts';
import type { StoreContext } from '../common/transport.ts';
import { s3Credentials } from './credentials.ts';
import { type Encryption, encryptionFailure, encryptionOf } from './encryption.ts';
import { ignoreAccessDenied, s3Dialect, s3StatusOf } from './failure.ts';
import { endsListsEarly, watchForSeaweedFs } from './seaweedfs.ts';

/** A request that makes an object. */
export interface Making<T> {
  /** Sends it, with the condition that there is no object with this key. */
  readonly send: (condition: { IfNoneMatch?: '*' }) => Promise<T>;
  /** What the store has now, if it is the very object that this request makes. */
  readonly findMade: () => Promise<T | undefined>;
}

/** The requests to one bucket through the AWS SDK. */
export class S3Requests extends Requests {
  readonly client: S3Client;
  readonly bucket: string;
  /** Whether a response so far has come from SeaweedFS. */
  isSeaweedFs = false;
  /** Whether the store is a version of SeaweedFS whose lists end early. */
  endsListsEarly = false;
  readonly #seen: { hasWritten: boolean };
  readonly #secure: boolean;
  readonly #encryption: Encryption;

  /** @throws {Failure} `config` for credentials that are incomplete or do not fit the target */
  constructor(target: Target, context: StoreContext) {
    const { transport } = context;
    const { bucket } = target;
    const region = context.credentials.region || target.region;
    // That address serves one region, and redirects requests for other buckets. The SDK knows where they are.
    const isElsewhere = target.endpoint === 'https://s3.amazonaws.com' && region !== 'us-east-1';
    const endpoint = isElsewhere ? undefined : target.endpoint;
    const uri = `s3://${bucket}`;
    const location = `${uri} ${endpoint === undefined ? `in ${region}` : `at ${endpoint}`}`;
    const seen = { hasWritten: false };
    super({ uri, location, dialect: s3Dialect(region, seen), transport });
    this.#seen = seen;
    this.bucket = bucket;
    this.#encryption = encryptionOf(target);
    this.#secure = !endpoint?.startsWith('http:');
    this.client = new S3Client({
      region,
      ...(endpoint !== undefined && { endpoint }),
      forcePathStyle: target.usePathStyle,
      credentials: s3Credentials(target, context),
      requestHandler: transport.agents,
      // We send the checksums ourselves, and older stores reject headers that they do not know.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      // Waiting for permission to send would cost a new connection for every part.
      expectContinueHeader: false,
    });
    for (const plugin of [tryOnce, addTargetOptions(target), signPartsWithoutContent, refuseWebPages])
      this.client.middlewareStack.use(plugin);
    watchForSeaweedFs(this.client, (server) => {
      this.isSeaweedFs = true;
      this.endsListsEarly = endsListsEarly(server);
    });
  }

  /**
   * A part in the form that costs least: over TLS in slices, else in one piece (measured: a fifth of the CPU either
   * way).
   */
  bodyOf(part: Buffer): Buffer | Readable {
    return this.#secure ? sliced(part) : part;
  }

  /** Size and time of an object; undefined if there is none. */
  async find(
    key: string,
    signal: AbortSignal,
    more: { readonly ChecksumMode?: 'ENABLED' } = {},
  ): Promise<HeadObjectCommandOutput | undefined> {
    const command = { Bucket: this.bucket, Key: key, ...more };
    try {
      return await this.run({ permission: 's3:GetObject', key, signal }, () =>
        this.client.send(new HeadObjectCommand(command), { abortSignal: signal }),
      );
    } catch (error) {
      // Only the status counts: it has no body, and stores differ in its headers.
      if (s3StatusOf(error) === 404) return undefined;
      throw error;
    }
  }

  /** {@link find} with the checksums of the object, unless the store refuses that header. */
  async findWithChecksums(key: string, signal: AbortSignal): Promise<HeadObjectCommandOutput | undefined> {
    try {
      return await this.find(key, signal, { ChecksumMode: 'ENABLED' });
    } catch (error) {
      // The response to HEAD has no body that could name the header as the cause.
      if (s3StatusOf(error) !== 400 && s3StatusOf(error) !== 501) throw error;
      return this.find(key, signal);
    }
  }

  /**
   * Verifies that a new object is encrypted as the target requests: some stores ignore the request.
   * @param responses those to the requests that wrote it, oldest first; if none names an encryption, HEAD is used
   * @throws {Failure} `config` if the store does not report that encryption
   */
  async verifyEncryption(key: string, responses: readonly Encryption[], signal: AbortSignal): Promise<void> {
    if (this.#encryption.ServerSideEncryption === undefined) return;
    const reported =
      responses.findLast((response) => response.ServerSideEncryption !== undefined) ??
      (await this.find(key, signal).catch(ignoreAccessDenied));
    const failure = encryptionFailure(this.uriOf(key), this.#encryption, reported ?? {});
    if (failure) throw failure;
  }

  /**
   * Fails with `object-exists` if there is an object with this key already.
   *
   * The condition on the write itself is what guarantees this. But some stores ignore that condition without saying so,
   * and with the condition alone, everything would be sent before it is refused.
   */
  async refuseExisting(key: string, signal: AbortSignal): Promise<void> {
    try {
      if ((await this.find(key, signal)) === undefined) return;
    } catch (error) {
      // No permission to read, a refused login or a wrong region: the response to the write names the reason, which
      // HEAD cannot.
      if ([400, 401, 403, 405].includes(s3StatusOf(error) ?? 0)) return;
      throw error;
    }
    const { code, description } = MEANINGS.objectExists;
    throw new Failure(code, `${this.uriOf(key)}: ${description}`);
  }

  /**
   * Makes an object where there is none, even if responses get lost on the way: the store may have made the object
   * nevertheless, and would then refuse every further attempt.
   *
   * A store that does not implement the condition gets the request without it. Then only {@link refuseExisting}
   * protects an object with the same key.
   */
  async make<T>(purpose: RequestPurpose, { send, findMade }: Making<T>): Promise<T> {
    let condition: { IfNoneMatch?: '*' } = { IfNoneMatch: '*' };
    let responseLost = false;
    const sendOnce = async (): Promise<T> => {
      try {
        return await send(condition);
      } catch (error) {
        if (s3StatusOf(error) !== 501 || condition.IfNoneMatch === undefined) throw error;
        condition = {};
        return send(condition);
      }
    };
    const result = await this.run(purpose, async () => {
      try {
        return await sendOnce();
      } catch (error) {
        responseLost ||= (s3StatusOf(error) ?? 500) >= 500;
        const made = responseLost ? await findMade().catch(() => undefined) : undefined;
        if (made === undefined) throw error;
        return made;
      }
    });
    this.#seen.hasWritten = true;
    return result;
  }
}

type Plugin = Parameters<S3Client['middlewareStack']['use']>[0];

interface Request {
  readonly method: string;
  headers: Record<string, string>;
}

interface Response {
  readonly statusCode: number;
  readonly headers: Record<string, string>;
  body: AsyncIterable<Buffer>;
}

/** Replaces the SDK's retries. Ours (common/requests.ts) end with the signal, and see each error as it is. */
const tryOnce: Plugin = {
  applyToStack: (stack) => {
    stack.add((next) => next, {
      name: 'retryMiddleware',
      step: 'finalizeRequest',
      priority: 'high',
      override: true,
    });
  },
};

/** Adds the target's options for new objects and for billing to the requests. */
function addTargetOptions(target: Target): Plugin {
  const { storageClass: StorageClass, requesterPays } = target;
  const forAll = requesterPays ? { RequestPayer: 'requester' } : {};
  const forNew = { ...forAll, ...encryptionOf(target), ...taggingOf(target) };
  const options: Readonly<Record<string, object>> = {
    // Without storage class: small objects are manifests, which every run reads.
    PutObjectCommand: forNew,
    CreateMultipartUploadCommand: { ...forNew, ...(StorageClass !== undefined && { StorageClass }) },
  };
  return {
    applyToStack: (stack) => {
      stack.add(
        (next, { commandName = '' }) =>
          (args) =>
            next({ ...args, input: { ...args.input, ...(options[commandName] ?? forAll) } }),
        { step: 'initialize', name: 'addTargetOptions' },
      );
    },
  };
}

/**
 * The tags of a target as a request has them. `URLSearchParams` would write a space as `+`, which Ceph stores as it is.
 */
function taggingOf({ tags }: Target): object {
  if (tags === undefined) return {};
  return {
    Tagging: Object.entries(tags)
      .map((pair) => pair.map(encodeURIComponent).join('='))
      .join('&'),
  };
}

/**
 * Leaves the content of parts out of the signature. The store verifies each part and the whole by their checksums, and
 * hashing every byte again would be the largest single cost of an upload.
 */
const signPartsWithoutContent: Plugin = {
  applyToStack: (stack) => {
    stack.add(
      (next, context) => async (args) => {
        if (context['commandName'] === 'UploadPartCommand') {
          (args.request as Request).headers['x-amz-content-sha256'] = 'UNSIGNED-PAYLOAD';
        }
        return next(args);
      },
      { step: 'build', name: 'signPartsWithoutContent' },
    );
  },
};

/**
 * Refuses web pages. A console or a proxy can respond to any request with status 200 and a page, which the SDK would
 * read as an empty list or an accepted part. Google labels its responses to uploads as pages too, but they are empty.
 */
const refuseWebPages: Plugin = {
  applyToStack: (stack) => {
    stack.add(
      (next) => async (args) => {
        const result = await next(args);
        const response = result.response as Response;
        const { statusCode, headers } = response;
        const isPage = headers['content-type']?.startsWith('text/html') === true;
        if (!isPage || headers['x-amz-request-id'] !== undefined) return result;
        if ((args.request as Request).method === 'HEAD' || !(await isEmpty(response.body))) {
          throw Object.assign(new Error(`a web page came with status ${statusCode}`), {
            name: 'WebPage',
            $metadata: { httpStatusCode: statusCode },
          });
        }
        response.body = Readable.from([]);
        return result;
      },
      { step: 'deserialize', name: 'refuseWebPages', priority: 'low' },
    );
  },
};

async function isEmpty(body: AsyncIterable<Buffer>): Promise<boolean> {
  for await (const chunk of body) if (chunk.length > 0) return false;
  return true;
}
