import { join } from 'node:path';
import { ProgramFailure, run } from '../run.ts';

/** The option that gives cosign its key. Without a key cosign asks the person, or uses the identity of the CI job. */
const KEY = process.env.COSIGN_KEY ? [`--key=${process.env.COSIGN_KEY}`] : [];

const signBlob = (path: string): string[] => ['sign-blob', '--yes', ...KEY, `--bundle=${path}.sigstore.json`, path];

/**
 * Signs what is in a registry and attaches the bill of materials to it. Everything is named by its digest, since a tag
 * may move.
 * @returns what is left to do; undefined when all is signed
 */
export async function signPushed(names: readonly string[], materials: string): Promise<string | undefined> {
  const commands = names.flatMap((name) => [
    // An index and the image for each processor in it.
    ['sign', '--yes', '--recursive', ...KEY, name],
    ['attest', '--yes', ...KEY, '--type=spdxjson', `--predicate=${materials}`, name],
  ]);
  const lines = commands.map((command) => `cosign ${command.join(' ')}`);
  if (await works('cosign', 'version')) {
    for (const [index, command] of commands.entries()) {
      await run('cosign', command).catch((cause: unknown) => {
        const left = [...lines.slice(index), `cosign ${signBlob(join(materials, '../SHA256SUMS')).join(' ')}`];
        throw new Error(`The release is published, but not completely signed. Finish it with:\n${left.join('\n')}`, {
          cause,
        });
      });
    }
    return undefined;
  }
  return (
    'Images and chart are not signed, because cosign is not installed. ' +
    `Install it from https://docs.sigstore.dev, then run:\n${lines.join('\n')}`
  );
}

/** Signs a file with cosign, else with the first key of GnuPG; returns as {@link signPushed}. */
export async function signFile(path: string): Promise<string | undefined> {
  if (await works('cosign', 'version')) {
    await run('cosign', signBlob(path));
  } else if (await works('gpg', '--list-secret-keys', '--with-colons')) {
    await run('gpg', ['--batch', '--yes', '--armor', '--detach-sign', path]);
  } else {
    return (
      `${path} is not signed: there is neither cosign nor a secret key of GnuPG. ` +
      'Create one with gpg --quick-generate-key.'
    );
  }
  return undefined;
}

/** Whether a program is installed and prints something. */
async function works(program: string, ...args: readonly string[]): Promise<boolean> {
  try {
    return (await run(program, args)) !== '';
  } catch (error) {
    if (error instanceof ProgramFailure) return false;
    throw error;
  }
}
