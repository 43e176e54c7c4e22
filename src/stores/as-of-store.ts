import { Failure } from '../base/failure.ts';
import { byKey } from '../base/paths.ts';
import { byPlace, joinWords, words } from '../base/words.ts';
import {
  type ObjectBody,
  type ObjectInfo,
  type ObjectStore,
  type ObjectVersion,
  versionAt,
  type Versions,
} from './store.ts';

const IN_RESOURCES = byPlace({ kubernetes: ' (source.before in an OpenBaoRestore or spec.initFrom)' });

/**
 * A versioned bucket as it was just before a time, by the store's clock. It is read-only. Every read names its version,
 * so nothing that was stored later can get in: no snapshot, manifest, sidecar or index.
 */
export class AsOfStore implements ObjectStore {
  readonly live: ObjectStore;
  readonly provider: ObjectStore['provider'];
  readonly location: string;
  readonly parallel: ObjectStore['parallel'];
  readonly #versions: Versions;
  readonly #time: Date;
  /** The objects below each prefix that was listed. The past does not change. */
  readonly #listings = new Map<string, ReadonlyMap<string, ObjectVersion>>();

  /** @throws {Failure} `config` for a provider other than S3 */
  constructor(live: ObjectStore, time: Date) {
    if (live.versions === undefined) {
      live.close();
      throw new Failure('config', `--as-of: works only with versioned S3 buckets, not with ${live.location}`, {
        hint: joinWords([
          'Undelete the backups with the tools of the provider (see ',
          words`docs/back-up/protect-backups.md#google-and-azure), and select one with --before${IN_RESOURCES}.`,
        ]),
      });
    }
    this.live = live;
    this.provider = live.provider;
    this.location = `${live.location} as of ${time.toISOString()}`;
    this.parallel = live.parallel;
    this.#versions = live.versions;
    this.#time = time;
  }

  async head(key: string, signal: AbortSignal): Promise<ObjectVersion | undefined> {
    return (await this.#objectsBelow(key, signal)).get(key);
  }

  async read(key: string, signal: AbortSignal): Promise<ObjectBody> {
    const version = await this.head(key, signal);
    if (version !== undefined) return this.#versions.read(version, signal);
    throw new Failure('object-missing', `${key}: no such object in ${this.location}`);
  }

  async *list(prefix: string, signal: AbortSignal): AsyncGenerator<ObjectInfo> {
    const objects = await this.#objectsBelow(prefix, signal);
    yield* objects.values().filter(({ key }) => key.startsWith(prefix));
  }

  readonly #refuse = (key: string): Promise<never> =>
    Promise.reject(new Failure('store-forbidden', `${key}: cannot be changed in ${this.location}`));
  readonly begin = this.#refuse;
  readonly putNew = this.#refuse;
  readonly delete = this.#refuse;
  readonly abortStaleUploads = this.#refuse;

  close(): void {
    this.live.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.live[Symbol.asyncDispose]();
  }

  /** At least the objects below a prefix, in order of their keys. */
  async #objectsBelow(prefix: string, signal: AbortSignal): Promise<ReadonlyMap<string, ObjectVersion>> {
    for (const [listed, objects] of this.#listings) if (prefix.startsWith(listed)) return objects;
    const histories = await this.#versions.list(prefix, signal);
    if (this.#versions.isSeen !== true && !(await this.#versions.isEnabled(signal))) {
      throw new Failure('config', `--as-of: ${this.live.location} has no versioning, so its past is unknown`, {
        hint: words`To select one of the backups that are there now, use --before instead${IN_RESOURCES}.`,
      });
    }
    const found = [...histories.values()].flatMap((history) => versionAt(history, this.#time) ?? []);
    const objects = new Map(found.sort(byKey).map((each) => [each.key, each]));
    this.#listings.set(prefix, objects);
    return objects;
  }
}
