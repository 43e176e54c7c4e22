import type { SecretLocation } from '../../api/recovered.ts';
import type { Random } from '../../base/testing/oracle.ts';
import { Kv1, type Kv2, type Version } from './kv.ts';
import { Namespace } from './namespace.ts';
import { CONFIDENTIAL, pathOf, type ValuesByVersion } from './reading.ts';
import { Storage } from './storage.ts';

/** A secret as it was written. */
export interface WrittenSecret {
  readonly location: SecretLocation;
  readonly history: ValuesByVersion;
  /** The paths of its entries. The first makes it exist: its metadata, or its values in KV version 1. */
  readonly entries: readonly string[];
}

/**
 * The segments of names. Some are the beginnings of others, sort otherwise as UTF-16 than as UTF-8, or are names that
 * KV or JavaScript use.
 */
const SEGMENTS = ['a', 'ab', 'a-', 'a b', 'a|1', 'ä', 'ﬁ', '🔑', 'metadata', 'salt', 'kv', '__proto__'];
/** Times of deletion: before the backups of tests, between the two of a pair, and after both. */
const DELETION_TIMES = ['2026-02-01T00:00:00.5Z', '2026-06-15T00:00:00Z', '2027-01-01T00:00:00Z'];

/** A cluster with untidy contents, and what a reader must find in it. */
export class RandomCluster {
  readonly storage: Storage;
  /** By their paths. */
  readonly secrets = new Map<string, WrittenSecret>();
  readonly #random: Random;
  readonly #engines: { readonly top: SecretLocation; readonly writer: Kv1 | Kv2 }[] = [];

  constructor(random: Random) {
    this.#random = random;
    this.storage = Storage.create(String(random.float()), random.pick(['static', 'shamir']));
    const root = Namespace.initialize(this.storage, random.pick(['openbao', 'openbao', 'vault']));
    root.mount('audit', 'file/', 'file', { options: { file_path: 'stdout' } });
    this.#fill(root, '');
    for (let left = random.int(2, 10); left > 0; left -= 1) this.write();
  }

  /** A name in one of its engines. There may be a secret with it. */
  anyLocation(): SecretLocation {
    const name = this.#random.list(1, 3, () => this.#random.pick(SEGMENTS)).join('/');
    return { ...this.#random.pick(this.#engines).top, name };
  }

  /** Writes a secret anew, at times after a rotation of the barrier's key. */
  write(location = this.anyLocation()): void {
    const random = this.#random;
    const { name } = location;
    const writer = this.#engines.find(({ top }) => pathOf(top) === pathOf({ ...location, name: '' }))?.writer;
    if (writer === undefined) throw new Error(`There is no engine for ${pathOf(location)}`);
    this.remove(location);
    if (random.chance(0.1)) this.storage.rotate();
    if (writer instanceof Kv1) {
      const data = this.#data();
      writer.put(name, data);
      this.secrets.set(pathOf(location), { location, history: { 0: data }, entries: [writer.prefix + name] });
      return;
    }
    const firstVersion = random.pick([1, 1, 9, 127]);
    const versions = random.list(1, 3, (): Version => ({
      data: random.chance(0.85) ? this.#data() : undefined,
      deleted: random.chance(0.3) ? random.pick(DELETION_TIMES) : undefined,
    }));
    const settings = { maxVersions: 3, deleteAfterSeconds: 90, customMetadata: { note: CONFIDENTIAL } };
    writer.put(name, versions, { firstVersion, ...(random.chance(0.3) && settings) });
    this.secrets.set(pathOf(location), {
      location,
      history: Object.fromEntries(versions.map(({ data }, at) => [firstVersion + at, data ?? null])),
      entries: [writer.metadataPath(name), ...versions.map((_, at) => writer.versionPath(name, firstVersion + at))],
    });
  }

  /** Removes a secret with all its versions, if there is one. */
  remove(location: SecretLocation): void {
    for (const path of this.secrets.get(pathOf(location))?.entries ?? []) this.storage.entries.delete(path);
    this.secrets.delete(pathOf(location));
  }

  #fill(namespace: Namespace, path: string): void {
    const random = this.#random;
    const { uuid } = namespace.mount('auth', 'userpass/', 'userpass', { config: { token_type: 2 } });
    this.storage.put(`${namespace.prefix}auth/${uuid}/user/ann`, CONFIDENTIAL);
    namespace.policy('app', `# ${CONFIDENTIAL}`, random.pick(['acl', 'password']));
    for (const mount of new Set(random.list(1, 2, () => random.pick(['kv/', 'kv-b/', 'a/kv/'])))) {
      const engine = random.pick([1, 2, 2] as const);
      const fields = { local: random.chance(0.2) };
      const writer = engine === 1 ? namespace.kv1(mount, fields) : namespace.kv2(mount, fields);
      if (!(writer instanceof Kv1) && random.chance()) writer.configure({ maxVersions: 5, deleteAfterSeconds: 60 });
      this.#engines.push({ top: { namespace: path, mount, engine, name: '' }, writer });
    }
    for (const name of ['team', 'team-b']) {
      if (random.chance(0.4 / path.split('/').length)) this.#fill(namespace.child(name), `${path}${name}/`);
    }
  }

  #data(): Record<string, unknown> {
    const random = this.#random;
    return {
      value: `${CONFIDENTIAL} ${random.text('aä🔑"\\\n', 0, random.pick([4, 200]))}`,
      n: random.int(0, 1e9),
    };
  }
}
