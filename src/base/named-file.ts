import { readFileSync } from 'node:fs';
import { Failure } from './failure.ts';
import { readText, type TextForm } from './given-text.ts';

/** Hides a token that was given in place of a path. */
export function withoutToken(text: string): string {
  return /^(hv)?[sb]\.[\w-]{24,}(\.\w+)?$/.test(text) ? '<a token, not the name of a file>' : text;
}

/**
 * The text of a file that a setting names, as {@link readText} gives it.
 * @throws {Failure} `config` when it cannot be read, is empty, or has invalid content
 */
export function readNamedFile(path: string, name: string, form: TextForm): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const { code = 'error' } = error as NodeJS.ErrnoException;
    throw new Failure('config', `${name}: cannot read ${withoutToken(path)} (${code})`, { cause: error });
  }
  const text = readText(bytes, `${name}: ${path}`, form);
  if (text === '') throw new Failure('config', `${name}: ${path} is empty`);
  return text;
}
