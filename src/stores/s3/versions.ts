import {
  GetBucketVersioningCommand,
  GetObjectLockConfigurationCommand,
  ListObjectVersionsCommand,
  type ListObjectVersionsCommandOutput as Page,
  type ObjectVersion as Listed,
} from '@aws-sdk/client-s3';
import type { Protection } from '../../api/protection.ts';
import { Failure } from '../../base/failure.ts';
import { type Histories, isMarker, type ObjectBody, type ObjectVersion, type Versions } from '../store.ts';
import type { S3Requests } from './client.ts';
import { isUnknownFeature, s3StatusOf } from './failure.ts';
import { infoOf, readObject } from './objects.ts';
import { beforeRelatedKeys } from './seaweedfs.ts';

const READ_VERSIONING = 's3:GetBucketVersioning';
const READ_LOCK = 's3:GetBucketObjectLockConfiguration';

/** The ID of an object that was stored while versioning was off. */
const NO_VERSION = 'null';

interface Marker {
  readonly KeyMarker?: string | undefined;
  readonly VersionIdMarker?: string | undefined;
}

type Entry = ObjectVersion & { readonly isLatest: boolean };

/** The versions and the Object Lock of an S3 bucket. */
export class S3Versions implements Versions {
  isSeen: boolean | undefined;
  readonly #requests: S3Requests;

  constructor(requests: S3Requests) {
    this.#requests = requests;
  }

  /** Takes the version that a response has named, or has not. */
  observe(id: string | undefined): void {
    this.isSeen ||= id !== undefined && id !== NO_VERSION;
  }

  async isEnabled(signal: AbortSignal): Promise<boolean> {
    return (await this.#status(signal)) !== undefined;
  }

  async list(prefix: string, signal: AbortSignal): Promise<Histories> {
    // Pages may overlap.
    const found = new Map<string, Entry>();
    const add = (entry: Entry): unknown => found.set(`${entry.id} ${entry.key}`, entry);
    for (let marker: Marker | undefined = {}; marker !== undefined;) {
      const page = await this.#page({ Prefix: prefix, ...marker }, signal);
      const { Versions = [], DeleteMarkers = [] } = page;
      for (const each of Versions) add({ ...entryOf(each), etag: each.ETag ?? '' });
      for (const each of DeleteMarkers) add(entryOf(each));
      marker = this.#nextMarker(page, marker);
    }
    const entries = [...found.values()];
    for (const { id } of entries) this.observe(id);
    // S3 lists the newest first. Its times are whole seconds, so the sort has to keep that order.
    return Map.groupBy(entries.reverse().sort(byAge), ({ key }) => key);
  }

  async read({ key, id, bytes }: ObjectVersion, signal: AbortSignal): Promise<ObjectBody> {
    return readObject(this.#requests, { key, versionId: id, signal, size: () => Promise.resolve(bytes) });
  }

  /**
   * Finds whether a lock or versions protect the bucket. A lock counts only if the bucket puts it on every new object:
   * we set none.
   */
  async protection(signal: AbortSignal): Promise<Protection> {
    const needs: string[] = [];
    const unlessForbidden = <T>(reading: Promise<T>, permission: string): Promise<T | undefined> =>
      reading.catch((error: unknown) => {
        if (s3StatusOf(error) !== 403) throw error;
        needs.push(permission);
        return undefined;
      });
    const lock = await unlessForbidden(this.#defaultLock(signal), READ_LOCK);
    if (lock !== undefined) return lock;
    const status = await unlessForbidden(this.#status(signal), READ_VERSIONING);
    // A lock needs versioning.
    if (status !== 'Enabled' && !needs.includes(READ_VERSIONING)) return { kind: 'nothing' };
    return needs.length === 0 ? { kind: 'versions' } : { kind: 'unknown', needs: needs.join(' and ') };
  }

  async #defaultLock(signal: AbortSignal): Promise<Protection | undefined> {
    const { client, bucket: Bucket } = this.#requests;
    const response = await this.#requests
      .run({ permission: READ_LOCK, signal }, () =>
        client.send(new GetObjectLockConfigurationCommand({ Bucket }), { abortSignal: signal }),
      )
      .catch((error: unknown) => (s3StatusOf(error) === 404 ? undefined : ignoreUnsupported(error)));
    const { Mode, Days = 0, Years = 0 } = response?.ObjectLockConfiguration?.Rule?.DefaultRetention ?? {};
    return Mode && { kind: 'lock', days: Days + 365 * Years, removable: Mode !== 'COMPLIANCE' };
  }

  /** `Enabled`, `Suspended`, or undefined for a bucket that never had versioning. */
  async #status(signal: AbortSignal): Promise<string | undefined> {
    const { client, bucket: Bucket } = this.#requests;
    const response = await this.#requests
      .run({ permission: READ_VERSIONING, signal }, () =>
        client.send(new GetBucketVersioningCommand({ Bucket }), { abortSignal: signal }),
      )
      .catch(ignoreUnsupported);
    return response?.Status;
  }

  async #page(query: Marker & { readonly Prefix: string }, signal: AbortSignal): Promise<Page> {
    const { client, bucket: Bucket } = this.#requests;
    const page = await this.#requests
      .run({ permission: 's3:ListBucketVersions', signal }, () =>
        client.send(new ListObjectVersionsCommand({ Bucket, ...query }), { abortSignal: signal }),
      )
      .catch(ignoreUnsupported);
    if (page?.IsTruncated !== undefined || page?.Name !== undefined) return page;
    throw new Failure('config', `${this.#requests.location}: does not list the versions of objects`, {
      hint: 'The store has to support ListObjectVersions.',
    });
  }

  /**
   * Where the next page begins; undefined after the last. An incomplete list would hide the newest backups, so it
   * fails.
   */
  #nextMarker(page: Page, previous: Marker): Marker | undefined {
    const { IsTruncated, NextKeyMarker: KeyMarker, NextVersionIdMarker: VersionIdMarker } = page;
    if (IsTruncated !== true) return undefined;
    const earlier = this.#requests.isSeaweedFs ? beforeRelatedKeys(KeyMarker, previous.KeyMarker) : undefined;
    if (earlier !== undefined) return { KeyMarker: earlier };
    const isSame = KeyMarker === previous.KeyMarker && VersionIdMarker === previous.VersionIdMarker;
    if (KeyMarker && !isSame) return { KeyMarker, ...(VersionIdMarker && { VersionIdMarker }) };
    const problem = 'the list of versions is truncated, and the store does not name its next page';
    throw new Failure('store-failed', `${this.#requests.uriOf()}: ${problem}`);
  }
}

function ignoreUnsupported(error: unknown): undefined {
  if (!isUnknownFeature(error)) throw error;
  return undefined;
}

function entryOf(listed: Listed): Entry {
  return { ...infoOf(listed), id: listed.VersionId ?? NO_VERSION, isLatest: listed.IsLatest === true };
}

/**
 * Orders versions, the oldest first. Within one second, a marker is taken to precede a version: that is how a sidecar
 * is replaced.
 */
function byAge(a: Entry, b: Entry): number {
  return (
    Number(a.isLatest) - Number(b.isLatest) ||
    a.modified.getTime() - b.modified.getTime() ||
    Number(isMarker(b)) - Number(isMarker(a))
  );
}
