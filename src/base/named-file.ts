import { readFileSync, statSync } from 'node:fs';
import { Failure } from './failure.ts';
import { readText, type TextForm } from './given-text.ts';

/** Several lines, a JSON object, a key in base64 or hex, or a whole file in base64. */
const CONTENT = /\n\s*\S|^\s*\{\s*"|[A-Za-z0-9+/]{43}=(?!\w)|^[0-9a-fA-F]{64}$|^[A-Za-z0-9+/]{200,}$/;

/** Whether a text seems to be the content of a file instead of its path, as from a variable of a CI system. It may be secret. */
export function isFileContent(text: string): boolean {
  return CONTENT.test(text);
}

/** Hides a token, or the content of a file, that was given in place of a path. */
export function withoutToken(text: string): string {
  if (isFileContent(text)) return '<the content of a file, not its name>';
  return /^(hv)?[sb]\.[\w-]{24,}(\.\w+)?$/.test(text) ? '<a token, not the name of a file>' : text;
}

const PIPES = new Map<string, Buffer>();

/** Reads a file that is needed more than once. A pipe, such as `<(sops -d FILE)`, has its content only the first time. */
export function readRepeatably(path: string): Buffer {
  const bytes = PIPES.get(path) ?? readFileSync(path);
  if (!PIPES.has(path) && !statSync(path).isFile()) PIPES.set(path, bytes);
  return bytes;
}

/**
 * The text of a file that a setting names, as {@link readText} gives it.
 * @throws {Failure} `config` when it cannot be read, is empty, or has invalid content
 */
export function readNamedFile(
  path: string,
  name: string,
  form: TextForm,
  read: (path: string) => Buffer = readFileSync,
): string {
  let bytes: Buffer;
  try {
    bytes = read(path);
  } catch (error) {
    const { code = 'error' } = error as NodeJS.ErrnoException;
    throw new Failure('config', `${name}: cannot read ${withoutToken(path)} (${code})`, { cause: error });
  }
  const text = readText(bytes, `${name}: ${path}`, form);
  if (text === '') throw new Failure('config', `${name}: ${path} is empty`);
  return text;
}
