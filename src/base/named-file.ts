import { closeSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { Failure } from './failure.ts';
import { readText, type TextForm } from './given-text.ts';
import { type Words, words } from './words.ts';

/** Several lines, a JSON object, a key in base64 or hex, or a whole file in base64. */
const CONTENT = /\n\s*\S|^\s*\{\s*"|[A-Za-z0-9+/]{43}=(?!\w)|^[0-9a-fA-F]{64}$|^[A-Za-z0-9+/]{200,}$/;

/**
 * Whether a text seems to be the content of a file instead of its path, as from a variable of a CI system. It may be
 * secret.
 */
export function isFileContent(text: string): boolean {
  return CONTENT.test(text);
}

/** A share of a Shamir seal, in base64 or hex. Few paths have this length without a dot or a dash. */
const UNSEAL_KEY = /(^|[\s,])([A-Za-z0-9+/]{44}|[0-9a-fA-F]{66})($|[\s,])/;

/** Hides a token, a key, or the content of a file, that was given in place of a path. */
export function withoutToken(text: string): string {
  if (isFileContent(text)) return '<the content of a file, not its name>';
  if (UNSEAL_KEY.test(text)) return '<what looks like a key, not the name of a file>';
  return /^(hv)?[sb]\.[\w-]{24,}(\.\w+)?$/.test(text) ? '<a token, not the name of a file>' : text;
}

/**
 * Bytes of a configuration or key file. Real ones have a few thousand, and a parser needs hundreds of times as much
 * memory.
 */
const MAX_DOCUMENT_SIZE = 256_000;

/** Levels of nesting in a configuration or key file. Real ones have fewer than ten. */
export const MAX_DEPTH = 50;

const PIPES = new Map<string, Buffer>();

/**
 * Reads a configuration or key file, which may be needed more than once. A pipe, such as `<(sops -d FILE)`, has its
 * content only the first time.
 * @throws {Failure} `config` if it is too large; and the errors of the file system
 */
export function readRepeatably(path: string): Buffer {
  const bytes = PIPES.get(path) ?? readStart(path, MAX_DOCUMENT_SIZE + 1);
  if (!PIPES.has(path) && !statSync(path).isFile()) PIPES.set(path, bytes);
  if (bytes.length <= MAX_DOCUMENT_SIZE) return bytes;
  throw new Failure('config', `${path} is larger than ${MAX_DOCUMENT_SIZE / 1_000} kB`, {
    hint: 'Check that this is the right file.',
  });
}

/** Reads the first bytes of a file, at most `length`. A pipe or a device has no size to ask for, and may never end. */
function readStart(path: string, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  const file = openSync(path, 'r');
  try {
    let filled = 0;
    let read = 0;
    do {
      read = readSync(file, bytes, filled, length - filled, null);
      filled += read;
    } while (read > 0 && filled < length);
    return bytes.subarray(0, filled);
  } finally {
    closeSync(file);
  }
}

/** The fix for a file that cannot be read, by the code of the operating system. */
const READ_HINTS: Readonly<Record<string, string>> = {
  EISDIR: 'That is a folder: name the file in it.',
  EACCES: 'Let the user that this process runs as read it.',
};

/**
 * The text of a configuration file that a setting names.
 * @throws {Failure} as {@link readNamedFile}, and if it is too large
 */
export function readDocument(path: string, name: Words): string {
  return readNamedFile(path, name, 'document', readRepeatably);
}

/**
 * The text of a file that a setting names, as {@link readText} gives it.
 * @throws {Failure} `config` when it cannot be read, is empty, or has invalid content
 */
export function readNamedFile(
  path: string,
  name: Words,
  form: TextForm,
  read: (path: string) => Buffer = readFileSync,
): string {
  let bytes: Buffer;
  try {
    bytes = read(path);
  } catch (error) {
    if (error instanceof Failure) throw error.with({ message: words`${name}: ${error.words}` });
    const { code = 'error' } = error as NodeJS.ErrnoException;
    throw new Failure('config', words`${name}: cannot read ${withoutToken(path)} (${code})`, {
      hint: READ_HINTS[code],
      cause: error,
    });
  }
  const text = readText(bytes, words`${name}: ${path}`, form);
  if (text === '') throw new Failure('config', words`${name}: ${path} is empty`);
  return text;
}
