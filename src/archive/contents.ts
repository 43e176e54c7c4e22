import { createHash } from 'node:crypto';
import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import { invalidSnapshot, PACK_AGAIN } from './invalid-snapshot.ts';
import { sealKeyId } from './seal.ts';
import { StateReader, type StateSummary } from './state.ts';
import type { TarListener } from './tar.ts';

/** All that a snapshot contains. */
export const SNAPSHOT_FILES = ['meta.json', 'state.bin', 'SHA256SUMS', 'SHA256SUMS.sealed'] as const;
/** The size limit of every file except `state.bin`: the server accepts only fewer bytes than this. */
const SMALL_FILE_BYTES = 8_192;

/** The suffrage of a voter. The others are 1 for a non-voter and 2 for staging. */
const VOTER = 0;

/** The fields of `meta.json` that are used here. */
const metaSchema = z.object({
  Index: z.int().min(1),
  Term: z.int().min(1),
  Size: z.int().min(0),
  ConfigurationIndex: z.int().min(0).optional().catch(undefined),
  Configuration: z.object({
    Servers: z.array(z.object({ Suffrage: z.int(), ID: z.string(), Address: z.string() })).nullable(),
  }),
});

/** One file, during and after reading. */
class ArchiveFile {
  readonly name: string;
  readonly bytes: number;
  /** The content of a small file so far. */
  readonly pieces: Buffer[] = [];
  read = 0;
  readonly #hash = createHash('sha256');
  #sha256: string | undefined;

  constructor(name: string, bytes: number) {
    this.name = name;
    this.bytes = bytes;
  }

  get sha256(): string {
    this.#sha256 ??= this.#hash.digest('hex');
    return this.#sha256;
  }

  get content(): Buffer {
    return Buffer.concat(this.pieces);
  }

  add(bytes: Buffer): void {
    this.read += bytes.length;
    this.#hash.update(bytes);
    if (this.name !== 'state.bin') this.pieces.push(Buffer.from(bytes));
  }
}

/** The verified contents of a snapshot. */
export interface VerifiedContents extends StateSummary {
  readonly entries: readonly ArchiveEntry[];
  /** The last entry of the Raft log in the snapshot. */
  readonly raft: { readonly index: number; readonly term: number };
  readonly members: readonly RaftMember[];
  /** The entry of the Raft log that last changed the members. */
  readonly membersIndex?: number | undefined;
  /** The seal key that signed the checksums, if the seal names it. A restore needs `rootKeyId` too. */
  readonly sealKeyId?: string;
  /** The file `SHA256SUMS.sealed`, which only the seal key can check. */
  readonly sealedSums: Buffer;
}

/** One file in the archive. */
export interface ArchiveEntry {
  readonly name: string;
  readonly bytes: number;
  /** In hex. */
  readonly sha256: string;
}

/** A member of the cluster when the snapshot was taken. */
export interface RaftMember {
  readonly id: string;
  readonly address: string;
  readonly voter: boolean;
}

/** Verifies the files of a snapshot as a restore does, except for the seal, which only the server can open. */
export class ContentsVerifier implements TarListener {
  readonly #files = new Map<string, ArchiveFile>();
  readonly #state = new StateReader();
  #current: ArchiveFile | undefined;
  #proven: VerifiedContents | undefined;

  /** The verified contents; undefined before the archive's end. */
  get verified(): VerifiedContents | undefined {
    return this.#proven;
  }

  /** The size of `state.bin`, and how much of it was read; undefined before it begins. */
  get state(): { readonly bytes: number; readonly read: number } | undefined {
    return this.#files.get('state.bin');
  }

  /** How much was read, for error messages. */
  get position(): string {
    if (this.#proven) return 'after its last file';
    const file = this.#current;
    if (!file) return 'before its first file';
    return file.read === file.bytes ? `after ${file.name}` : `at byte ${file.read} of ${file.bytes} of ${file.name}`;
  }

  /** Refuses at once what a restore would refuse, so that nothing large is kept in memory. */
  begin(name: string, bytes: number): void {
    if (!SNAPSHOT_FILES.some((known) => known === name))
      throw invalidSnapshot(`contains ${JSON.stringify(name)}, which OpenBao would refuse`, PACK_AGAIN);
    if (this.#files.has(name)) throw invalidSnapshot(`contains ${name} twice`);
    if (name !== 'state.bin' && bytes >= SMALL_FILE_BYTES) {
      throw invalidSnapshot(`has a ${name} of ${bytes} bytes; OpenBao accepts less than ${SMALL_FILE_BYTES}`);
    }
    this.#current = new ArchiveFile(name, bytes);
    this.#files.set(name, this.#current);
  }

  /** Hashes the next bytes of the file that was begun last. */
  data(bytes: Buffer): void {
    this.#current?.add(bytes);
    if (this.#current?.name === 'state.bin') this.#state.write(bytes);
  }

  /** Compares the files with each other. */
  end(): void {
    const meta = this.#file('meta.json');
    const state = this.#file('state.bin');
    const sums = this.#file('SHA256SUMS');
    requireSums(sums.content.toString('latin1'), [meta, state]);
    const sealed = this.#files.get('SHA256SUMS.sealed');
    if (!sealed || sealed.bytes === 0) {
      throw invalidSnapshot(
        `${sealed ? 'has an empty' : 'lacks'} SHA256SUMS.sealed: the seal of the server failed in the last step`,
        'No server would restore it. Fix the seal error that is in the OpenBao log, then take a new snapshot.',
      );
    }
    if (state.bytes === 0) throw invalidSnapshot('has no entries: state.bin is empty');
    const keyId = sealKeyId(sealed.content);
    this.#proven = {
      entries: [...this.#files.values()].map(({ name, bytes, sha256 }) => ({ name, bytes, sha256 })),
      ...readMeta(meta.content.toString('utf8'), state.bytes),
      ...(keyId === undefined ? {} : { sealKeyId: keyId }),
      sealedSums: sealed.content,
      ...this.#state.summary,
    };
  }

  #file(name: (typeof SNAPSHOT_FILES)[number]): ArchiveFile {
    const file = this.#files.get(name);
    if (!file) throw invalidSnapshot(`lacks ${name}`);
    return file;
  }
}

/** Compares the files with a list of `<sha256>  <name>` lines, which must name each of them and no other. */
function requireSums(list: string, files: readonly ArchiveFile[]): void {
  const listed = new Map<string, string>();
  for (const line of list.split('\n').filter((text) => text !== '')) {
    const [, sum, name] = /^([0-9a-f]{64}) {2}(\S+)$/.exec(line) ?? [];
    if (sum === undefined || name === undefined) throw invalidSnapshot('has an invalid line in SHA256SUMS');
    listed.set(name, sum);
  }
  for (const file of files) {
    const sum = listed.get(file.name);
    if (sum === undefined) throw invalidSnapshot(`has no checksum for ${file.name} in SHA256SUMS`);
    if (sum !== file.sha256)
      throw invalidSnapshot(`is damaged: the checksum of ${file.name} does not match SHA256SUMS`);
    listed.delete(file.name);
  }
  const [other] = listed.keys();
  if (other !== undefined)
    throw invalidSnapshot(`has a checksum in SHA256SUMS for ${JSON.stringify(other)}, which it does not contain`);
}

function readMeta(text: string, stateBytes: number): Pick<VerifiedContents, 'raft' | 'members' | 'membersIndex'> {
  const { data: meta } = metaSchema.safeParse(parseJson(text));
  if (!meta) throw invalidSnapshot('has a meta.json that does not describe a Raft snapshot');
  if (meta.Size !== stateBytes) {
    throw invalidSnapshot(`has ${stateBytes} bytes of state.bin, but ${meta.Size} according to meta.json`);
  }
  return {
    raft: { index: meta.Index, term: meta.Term },
    membersIndex: meta.ConfigurationIndex,
    members: (meta.Configuration.Servers ?? []).map(({ ID, Address, Suffrage }) => ({
      id: ID,
      address: Address,
      voter: Suffrage === VOTER,
    })),
  };
}
