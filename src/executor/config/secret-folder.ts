import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { CREDENTIAL_KEYS } from '../../api/credentials.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { readText, type TextForm } from '../../base/given-text.ts';
import { flag, words } from '../../base/words.ts';

const FORMS: Readonly<Record<string, TextForm>> = CREDENTIAL_KEYS;

/**
 * Keys and values of a Secret that is mounted as a folder. Kubernetes' own entries begin with `..`.
 * @throws {Failure} `config`, naming the folder that cannot be read, or the key whose value is damaged
 */
export function readSecretFolder(folder: string): Record<string, string> {
  let files: [string, Buffer][];
  try {
    files = readdirSync(folder)
      .filter((name) => !name.startsWith('.') && statSync(join(folder, name)).isFile())
      .map((name) => [name, readFileSync(join(folder, name))]);
  } catch (error) {
    throw new Failure('config', words`${flag('credentials-dir')}: ${messageOf(error)}`, { cause: error });
  }
  return Object.fromEntries(
    files.map(([key, bytes]) => [key, readText(bytes, `${key} in the credentials`, FORMS[key] ?? 'any')]),
  );
}
