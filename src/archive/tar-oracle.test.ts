import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import { TarReader } from './tar.ts';
import { TAR_BLOCK, tarBlock } from './tar-header.ts';

/** The names of all files, and their joined content. */
interface Extracted {
  readonly names: string[];
  content: string;
}

/** Undefined if the archive is refused or incomplete. */
function extractWithOurs(chunks: readonly Buffer[]): Extracted | undefined {
  const found: Extracted = { names: [], content: '' };
  let complete: Extracted | undefined;
  const reader = new TarReader({
    begin: (name) => found.names.push(name),
    data: (bytes) => (found.content += bytes.toString('latin1')),
    end: () => (complete = found),
  });
  try {
    for (const chunk of chunks) reader.write(chunk);
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  }
  return complete;
}

/** Compares with the system's tar, which writes no file here. Names are compared where tar prints them unescaped. */
function expectSameAsTar(archive: Buffer, ours: Extracted): void {
  const env = { PATH: process.env['PATH'], LC_ALL: 'C' };
  const { error, status, stdout, stderr } = spawnSync('tar', ['-xvOPf', '-'], {
    input: archive,
    encoding: 'latin1',
    env,
  });
  if (error) throw new Error('this test needs tar', { cause: error });
  expect({ status, stderr }).toMatchObject({ status: 0, stderr });
  expect(stdout).toBe(ours.content);
  // BSD tar puts "x " before each name.
  const names = stderr
    .split('\n')
    .slice(0, -1)
    .map((line) => line.replace(/^x /, ''));
  expect(names).toEqual(ours.names.map((name) => (/^[\w./-]+$/.test(name) ? name : expect.any(String))));
}

const padded = (bytes: Buffer): Buffer => Buffer.concat([bytes, Buffer.alloc(-bytes.length & (TAR_BLOCK - 1))]);

/** Headers and contents, each a multiple of a block, without the end of the archive. */
function generate(random: Random): Buffer[] {
  const files = random.list(1, 3, () => {
    const name = random.pick(['meta.json', 'state.bin', 'SHA256SUMS', 'a/b']);
    const size = random.pick([0, 1, 511, 512, 513, random.int(0, 1_500)]);
    const content = padded(random.chance(0.2) ? Buffer.alloc(size) : random.bytes(size));
    if (random.chance(0.7)) return [tarBlock(name, size, '0'), content];
    const field = ` size=${String(size).padStart(4, '0')}\n`;
    const record = Buffer.from(`${field.length + 2}${field}`);
    return [tarBlock(`PaxHeaders.0/${name}`, record.length, 'x'), padded(record), tarBlock(name, 0, '0'), content];
  });
  return files.flat().filter((piece) => piece.length > 0);
}

const finish = (pieces: readonly Buffer[]): Buffer => Buffer.concat([...pieces, Buffer.alloc(2 * TAR_BLOCK)]);

/** Offsets in a header: name, mode, owner, group, size, time, checksum, type, link, magic, version, device, prefix. */
const FIELDS = [0, 100, 108, 116, 124, 130, 136, 148, 156, 157, 257, 263, 329, 345];
const TOKENS = ['\0', ' ', '-', '+', '/', '0', '1', '7', '8', 'x', 'g', 'L', '\x80', '\xff', '\n', 'ustar  \0'];

/** Overwrites a field. A header gets a correct checksum again, or that would be the only check to be tested. */
function editField(random: Random, piece: Buffer): Buffer {
  const edited = Buffer.from(piece);
  const isHeader = piece.toString('latin1', 257, 262) === 'ustar';
  const at = (isHeader ? random.pick(FIELDS) : 0) + random.pick([0, 0, 1, random.int(0, 12)]);
  const edit = random.text(TOKENS, 1, 2);
  edited.write(edit, at, 'latin1');
  if (!isHeader) return edited;
  const sum = edited.fill(' ', 148, 156).reduce((total, byte) => total + byte, 0);
  edited.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148);
  edited.write(edit, at, 'latin1');
  return edited;
}

function mutate(random: Random, pieces: Buffer[]): Buffer {
  if (random.chance(0.1)) return random.mutate(finish(pieces), TOKENS);
  const at = random.int(0, pieces.length - 1);
  if (random.chance(0.8))
    return finish(pieces.map((piece, index) => (index === at ? editField(random, piece) : piece)));
  const from = random.int(0, pieces.length - 1);
  return finish(pieces.toSpliced(at, random.int(0, 2), ...pieces.slice(from, from + random.int(0, 2))));
}

test(
  "valid archives are read as by the system's tar",
  async () => {
    await forAll(5, (random) => {
      const archive = finish(generate(random));
      const ours = extractWithOurs(random.chunks(archive));
      if (ours === undefined) throw new Error('a valid archive was refused');
      expectSameAsTar(archive, ours);
    });
  },
  oracleTimeout(),
);

test(
  "a mutated archive is accepted only if the system's tar reads it in the same way",
  async () => {
    await forAll(60, (random) => {
      const archive = mutate(random, generate(random));
      const ours = extractWithOurs(random.chunks(archive));
      expect(extractWithOurs([archive])).toEqual(ours);
      if (ours !== undefined) expectSameAsTar(archive, ours);
    });
  },
  oracleTimeout(),
);
