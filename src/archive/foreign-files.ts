/**
 * Names the files that people mistake for a snapshot. Verification would call them damaged, and one may be a user's
 * only backup.
 */
import { posix } from 'node:path';
import { Failure } from '../base/failure.ts';
import { BAO } from '../printed/bao.ts';
import { TOOL_COMMANDS } from '../printed/tools.ts';
import { about } from './backup-names.ts';
import { SNAPSHOT_FILES } from './contents.ts';
import { GZIP_SIGNATURE } from './gzip-header.ts';
import { entryAt } from './state.ts';
import { type FileAtStart, filesAtStart } from './tar.ts';

/** What a file is, and how to get to the data in it. */
interface Kind {
  /** Follows the word "is". */
  readonly what: string;
  readonly hint: string;
}

const NAME_IT = 'and name the snapshot that you get.';

const packed = (what: string, command: string): Kind => ({
  what,
  hint: `Unpack it with ${command}, ${NAME_IT}`,
});
const encrypted = (program: string, command: string): Kind => ({
  what: `encrypted with ${program}`,
  hint: `Decrypt it with ${command}, ${NAME_IT}`,
});
const ofConsul = (what: string, verb: string): Kind => ({
  what: `${what} of Consul, not of OpenBao or Vault`,
  hint:
    `Keep it: it may be a good backup of a Vault that stores its data in Consul. ${verb} it into a new Consul. ` +
    `With Vault stopped, ${BAO.migrateStorage({ program: 'vault' })} then moves the data to Raft storage.`,
});
const ofDisk = (what: string): Kind => ({
  what,
  hint:
    'Keep it: it may have all the data. ' +
    'Start a server without a network on a copy of the data folder, and save a snapshot there.',
});
const SAVE_AGAIN = 'the snapshot again, and let the program write the file itself, without > or a pipe.';
const savedAsText = (encoding: string): Kind => ({
  what: `a snapshot that was saved as text in ${encoding}, as the > of PowerShell does`,
  hint: `That changes its bytes, and cannot be repaired. Save or copy ${SAVE_AGAIN}`,
});

/** The kinds of files by their first bytes, read as Latin-1. */
const SIGNATURES: readonly (readonly [RegExp, Kind])[] = [
  /* eslint-disable no-control-regex -- these are binary formats */
  [/^PK\x03\x04/, packed('a zip archive', TOOL_COMMANDS.unzip())],
  [/^7z\xbc\xaf\x27\x1c/, packed('a 7z archive', '7-Zip')],
  [/^\x1f\x8b\x08/, packed('compressed with gzip several times', TOOL_COMMANDS.gunzip())],
  [/^\x28\xb5\x2f\xfd/, packed('compressed with zstd', TOOL_COMMANDS.unzstd())],
  [/^\xfd7zXZ\0/, packed('compressed with xz', TOOL_COMMANDS.unxz())],
  [/^BZh[1-9]/, packed('compressed with bzip2', TOOL_COMMANDS.bunzip2())],
  [/^H4sI/, packed('encoded in Base64', TOOL_COMMANDS.decodeBase64())],
  // The second byte of the gzip signature is not ASCII, so each code page makes another character of it.
  [/^\xff\xfe\x1f\0..\x08\0/s, savedAsText('UTF-16')],
  [/^(\xef\xbb\xbf)?\x1f[\xc2-\xef][\x80-\xbf]{1,2}\x08/, savedAsText('UTF-8')],
  [
    /^\xff\xfe/,
    {
      what: 'a text in UTF-16, as the > of PowerShell writes it',
      hint: `If it has a snapshot in Base64, save it as ASCII. Otherwise save ${SAVE_AGAIN}`,
    },
  ],
  [/^(age-encryption\.org\/|-----BEGIN AGE )/, encrypted('age', TOOL_COMMANDS.decryptAge())],
  // The first packet has the session key: for a passphrase in version 4, or for a public key in version 3.
  [
    /^(-----BEGIN PGP MESSAGE|[\x8c\xc3].\x04|([\x84\xc1].|[\x85\xc1]..)\x03)/s,
    encrypted('GnuPG', TOOL_COMMANDS.decryptGpg()),
  ],
  [/^(Salted__|U2FsdGVkX1)/, encrypted('OpenSSL', 'OpenSSL and the cipher that encrypted it')],
  [
    /^.{16}\xed\xda\x0c\xed/s,
    ofDisk("a Bolt database, such as vault.db or raft.db from a server's data folder, or a snapshot of etcd"),
  ],
  /* eslint-enable no-control-regex */
  [/^\[\s*\{\s*"key":\s*"[^"]*",\s*"flags":/, ofConsul('an export', 'Import')],
  [
    /^(PGDMP|--\s+-- PostgreSQL database)/,
    {
      what: 'a dump of PostgreSQL, not a snapshot of Raft storage',
      hint:
        'Keep it: it may be a good backup of a server that stores its data there. Restore it with pg_restore or ' +
        `psql. With the server stopped, ${BAO.migrateStorage({})} then moves the data to Raft storage.`,
    },
  ],
  [
    /^\{\s*"version":\s*\d+,\s*"key":/,
    {
      what: 'the manifest of a backup',
      hint: 'Name its snapshot, which has the same name without .json.',
    },
  ],
  // Verification quotes the beginning of a text, which must not happen to these.
  [
    /^((Unseal |Recovery )?Key \d+:|\{\s*"(unseal_|recovery_)?keys\w*":|[\w+/=.-]{24,}\s*(\n|$))/,
    {
      what: 'a text that seems to have keys or a token',
      hint: 'Name the snapshot in its place. Keys and tokens have their own flags.',
    },
  ],
];

/**
 * Why a saved file is no snapshot; undefined if it may be one, damaged or not, or is of no known kind.
 * @param start its first bytes, unpacked if it is gzip data
 * @param isPacked whether it is gzip data
 */
export function foreignFile(key: string, start: Buffer, isPacked: boolean): Failure | undefined {
  const files = filesAtStart(start);
  const text = start.toString('latin1');
  const kind =
    files === undefined
      ? (behindText(start, isPacked) ?? SIGNATURES.find(([pattern]) => pattern.test(text))?.[1])
      : kindOf(files);
  return kind && new Failure('snapshot-unproven', about(key, `is ${kind.what}`), { hint: kind.hint });
}

/** Lines in any encoding of single bytes or in UTF-8, which may have the colours of a terminal. */
// eslint-disable-next-line no-control-regex -- these tell binary data from text
const TEXT = /^[\t\n\r\x1b -\xff]+$/;

/** A snapshot after what a program has printed before it. The text is not quoted: it may have a token. */
function behindText(start: Buffer, isPacked: boolean): Kind | undefined {
  const bytes = start.indexOf(GZIP_SIGNATURE);
  const text = start.toString('latin1', 0, Math.max(0, bytes));
  if (!TEXT.test(text)) return undefined;
  const before = text.startsWith('HTTP/') ? 'HTTP headers, as curl -i saves them' : `${bytes} bytes of text`;
  const unpack = isPacked ? `Unpack it with ${TOOL_COMMANDS.gunzip()} first. ` : '';
  return {
    what: `a snapshot behind ${before}`,
    hint: `${unpack}Remove that beginning with ${TOOL_COMMANDS.dropStart({ bytes })}, ${NAME_IT}`,
  };
}

/** The files of Raft storage, and the keyring of file storage. */
const OF_A_DISK = /(^|\/)((vault|raft)\.db|raft\/snapshots\/[^/]+\/(meta\.json|state\.bin)|core\/_keyring)$/;
/** Files that a message names. */
const NAMED_FILES = 3;

/** What a tar archive is, by its first files. */
function kindOf(all: readonly FileAtStart[]): Kind | undefined {
  // The tar of macOS adds a file with attributes for each.
  const files = all.filter(({ name }) => !posix.basename(name).startsWith('._'));
  if (files.some(({ name }) => OF_A_DISK.test(name))) return ofDisk("a copy of a server's data folder");
  const [state, meta] = ['state.bin', 'meta.json'].map(
    (wanted) => files.find(({ name }) => posix.basename(name) === wanted)?.start,
  );
  if (state !== undefined) return otherRaftSnapshot(state, meta);
  const others = files.filter(({ name }) => !SNAPSHOT_FILES.some((own) => own === posix.basename(name)));
  if (files.length > 0 && others.length === 0) return undefined;
  const names = others.slice(0, NAMED_FILES).map(({ name }) => JSON.stringify(name));
  return {
    what: `a tar archive of other files${names.length === 0 ? '' : `, such as ${names.join(', ')}`}`,
    hint: `Unpack it with ${TOOL_COMMANDS.untar()}. If there is a snapshot among its files, name that.`,
  };
}

/** Consul's data begins with a MessagePack map that has this one key. */
const CONSUL_HEADER = '\x81\xa9LastIndex';
/**
 * How the Raft library names snapshots: term, index and time. OpenBao and Vault have their own store, which names them
 * otherwise.
 */
const LIBRARY_ID = /"ID":"\d+-\d+-\d+"/;

/**
 * Recognizes a snapshot of Consul, or of another program with the same Raft library. Those write the same files, but
 * for the sealed checksums.
 */
function otherRaftSnapshot(state: Buffer, meta: Buffer | undefined): Kind | undefined {
  if (state.toString('latin1').startsWith(CONSUL_HEADER)) return ofConsul('a snapshot', 'Restore');
  if (!LIBRARY_ID.test(meta?.toString() ?? '') || entryAt(state, 0) !== 'unknown') return undefined;
  return {
    what: 'a Raft snapshot of another program than OpenBao or Vault, such as Nomad',
    hint: 'Keep it: it may be a good backup. Restore it with the program that saved it.',
  };
}
