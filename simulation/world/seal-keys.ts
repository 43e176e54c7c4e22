import { digestOf } from '../../src/base/digest.ts';
import { Secret } from '../../src/kube/kinds.ts';
import type { ApiServer } from '../kubernetes/api-server.ts';
import { contentOf, type Files } from '../machine/files.ts';
import { NAMESPACE } from './site.ts';

/** 32 bytes in base64. */
const KEY = /[\w+/]{43}=/g;

const digestsIn = (text: string): string[] =>
  (text.match(KEY) ?? []).map((key) => digestOf(Buffer.from(key, 'base64')));

/**
 * Where the seal keys of production are: in Secrets, and in the files that people have saved. Keys are named by their
 * digests.
 */
export class SealKeys {
  /** Paths on the workstation, the oldest first. */
  readonly files: string[] = [];
  /** The files that nobody can find at present. */
  readonly mislaid = new Set<string>();
  readonly #api: ApiServer;
  readonly #workstation: Files;

  constructor(api: ApiServer, workstation: Files) {
    this.#api = api;
    this.#workstation = workstation;
  }

  /** The newest file that can be found. */
  get fileAtHand(): string | undefined {
    return this.files.findLast((path) => !this.mislaid.has(path));
  }

  /** A path for the next file. */
  nextPath(): string {
    return `/seal-key-${this.files.length + 1}.yaml`;
  }

  /** Notes the file at {@link nextPath}, if a command has written it. */
  collect(): string | undefined {
    const path = this.nextPath();
    if (!this.#workstation.existsSync(path)) return undefined;
    this.files.push(path);
    return path;
  }

  /** The keys in the namespace of production. */
  inSecrets(): string[] {
    const values = this.#api.list(Secret, { namespace: NAMESPACE }).flatMap(({ data = {} }) => Object.values(data));
    return values.filter((value) => value.length === 44).flatMap(digestsIn);
  }

  /** The keys in Secrets, and in the newest file that can be found. */
  atHand(): string[] {
    return [...this.inSecrets(), ...this.inFiles([this.fileAtHand ?? ''])];
  }

  /** The keys in these files, or in all, including one that is being written. */
  inFiles(paths: readonly string[] = [...this.files, this.nextPath()]): string[] {
    return paths.flatMap((path) => digestsIn(contentOf(this.#workstation, path)?.toString() ?? ''));
  }
}
