import { bytesField, varintAt } from '../../archive/protobuf.ts';

/** What a server has applied, according to its `vault.db`. Without a leader, no API reports the term or the voters. */
export interface RaftFile {
  readonly term: number;
  readonly index: number;
  /** IDs of the servers that have a vote. */
  readonly voters: readonly string[];
  /** All servers, each as `ID@address` like in a manifest. */
  readonly members: readonly string[];
  /** The entry that last changed them. */
  readonly membersIndex: number;
}

/** Reads the block with this number from a file that consists of blocks of `size` bytes. */
export type ReadBlock = (size: number, block: number) => Promise<Buffer>;

/** Bytes to read first: they cover both meta pages at the largest page size of any platform. */
const META_BYTES = 2 * 65_536;
const BOLT_MAGIC = 0xed0cdaed;
/** Offsets in a meta page of bbolt. */
const META = { magic: 16, pageSize: 24, root: 32, transaction: 64 } as const;
/** Bytes of the header of a page, of a bucket, and of an element of a leaf. */
const HEADER = 16;
const LEAF = 2;
/** The tag of a varint with field number 1. Protocol Buffers omit it for 0, which is the suffrage of a voter. */
const FIRST_VARINT = 8;

/** Reads the Raft state from a bbolt file without its lock. Undefined if the file has none, or another layout. */
export async function readRaftFile(read: ReadBlock): Promise<RaftFile | undefined> {
  try {
    const config = await readConfigBucket(read);
    return parseState(valueIn(config, 'latest_indexes'), valueIn(config, 'latest_config'));
  } catch (error) {
    if (error instanceof RangeError || (error as NodeJS.ErrnoException).code?.includes('OUT_OF')) return undefined;
    throw error;
  }
}

async function readConfigBucket(read: ReadBlock): Promise<Buffer> {
  const first = await read(META_BYTES, 0);
  if (first.readUInt32LE(META.magic) !== BOLT_MAGIC) throw new RangeError('not a bbolt file');
  const pageSize = first.readUInt32LE(META.pageSize);
  const second = first.subarray(pageSize);
  const isNewer = second.readBigUInt64LE(META.transaction) > first.readBigUInt64LE(META.transaction);
  const root = (isNewer ? second : first).readBigUInt64LE(META.root);
  const bucket = valueIn(await read(pageSize, Number(root)), 'config');
  const page = Number(bucket.readBigUInt64LE(0));
  // A small bucket is stored inline.
  return page === 0 ? bucket.subarray(HEADER) : read(pageSize, page);
}

function valueIn(page: Buffer, key: string): Buffer {
  const count = page.readUInt16LE(8) === LEAF ? page.readUInt16LE(10) : 0;
  for (let element = HEADER; element <= count * HEADER; element += HEADER) {
    const keyStart = element + page.readUInt32LE(element + 4);
    const start = keyStart + page.readUInt32LE(element + 8);
    const end = start + page.readUInt32LE(element + 12);
    if (end <= page.length && page.toString('latin1', keyStart, start) === key) return page.subarray(start, end);
  }
  throw new RangeError(`no key ${key}`);
}

function parseState(indexes: Buffer, configuration: Buffer): RaftFile | undefined {
  const term = varintAt(indexes, 1);
  const index = term && varintAt(indexes, term.end + 1);
  const servers = serversIn(configuration);
  const idOf = (server: Buffer): string => bytesField(server, 2).toString();
  const voters = servers.filter((server) => server[0] !== FIRST_VARINT).map(idOf);
  if (term === undefined || index === undefined || voters.length === 0) return undefined;
  const membersIndex = configuration[0] === FIRST_VARINT ? varintAt(configuration, 1) : undefined;
  return {
    term: term.value,
    index: index.value,
    voters,
    members: servers.map((server) => `${idOf(server)}@${bytesField(server, 3).toString()}`),
    membersIndex: membersIndex?.value ?? 0,
  };
}

function serversIn(configuration: Buffer): Buffer[] {
  const server = bytesField(configuration, 2);
  if (server.length === 0) return [];
  const rest = configuration.subarray(server.byteOffset - configuration.byteOffset + server.length);
  return [server, ...serversIn(rest)];
}
