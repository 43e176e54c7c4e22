import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Product } from '../api/product.ts';
import { Failure, messageOf } from '../base/failure.ts';
import { printable } from '../base/layout.ts';
import { type Words, words } from '../base/words.ts';

/** The product and version of a server's binary. */
export interface ProgramVersion {
  readonly product: Product;
  readonly version: string;
}

const TIMEOUT_MS = 60_000;

/**
 * Asks a program what it is.
 * @param setting what has named it
 * @throws {Failure} `config` if it does not run, or is no server
 */
export async function readProgramVersion(
  program: string,
  setting: Words,
  signal: AbortSignal,
): Promise<ProgramVersion> {
  const refusal = (problem: string): Failure =>
    new Failure('config', words`${setting}: ${program} ${problem}`, {
      hint: 'Name the program bao or vault, as an executable file for this system and processor.',
    });
  // Not the variables of this program: they have the credentials of the store.
  const options = { env: { PATH: process.env.PATH }, timeout: TIMEOUT_MS, signal };
  const { stdout } = await promisify(execFile)(program, ['version'], options).catch((error: unknown) => {
    signal.throwIfAborted();
    throw refusal(`does not start: ${printable(messageOf(error).replace(/\s+/g, ' ').trim().slice(0, 200))}`);
  });
  const [, name, version] = /^(OpenBao|Vault) v([\w.+~-]+)/m.exec(stdout) ?? [];
  if (version === undefined) throw refusal('is neither OpenBao nor Vault');
  return { product: name === 'Vault' ? 'vault' : 'openbao', version };
}
