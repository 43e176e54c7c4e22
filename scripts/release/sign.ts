import { join } from 'node:path';
import { ProgramFailure, run } from '../run.ts';
import { MATERIALS_FILE } from './materials.ts';
import { PROVENANCE_FILE, STATEMENT_FILE } from './provenance.ts';

/** The checksums of all other files of a release. */
export const SUMS_FILE = 'SHA256SUMS';

type Variables = Readonly<Record<string, string>>;

/**
 * Signs a published release with cosign, and attests what it is made of and how it was built. Without cosign, the first
 * key of GnuPG signs the checksums.
 * @param pushed images and chart by their digests, since a tag may move
 * @param env variables in addition to those of this process
 * @returns what is left to do; undefined when all is signed
 */
export async function signRelease(
  folder: string,
  pushed: readonly string[],
  env: Variables = {},
): Promise<string | undefined> {
  const commands = cosignCommands(folder, pushed, env.COSIGN_KEY ?? process.env.COSIGN_KEY);
  const lines = commands.map((command) => `cosign ${command.join(' ')}`);
  if (await printsSomething('cosign', ['version'], env)) {
    for (const [index, command] of commands.entries()) {
      await run('cosign', command, { env }).catch((cause: unknown) => {
        const left = lines.slice(index).join('\n');
        throw new Error(`The release is published, but not completely signed. Finish it with:\n${left}`, { cause });
      });
    }
    return undefined;
  }
  const hasGpgKey = await printsSomething('gpg', ['--list-secret-keys', '--with-colons'], env);
  if (hasGpgKey) await run('gpg', ['--batch', '--yes', '--armor', '--detach-sign', join(folder, SUMS_FILE)], { env });
  const signed = hasGpgKey ? `Only ${SUMS_FILE} is signed, with GnuPG` : 'Nothing is signed';
  return (
    `${signed}, because cosign is not installed. ` +
    `Install it from https://docs.sigstore.dev, then run:\n${lines.join('\n')}`
  );
}

/** @param key without one, cosign asks the person, or uses the identity of the CI job */
function cosignCommands(folder: string, pushed: readonly string[], key: string | undefined): string[][] {
  const options = ['--yes', ...(key ? [`--key=${key}`] : [])];
  const sums = join(folder, SUMS_FILE);
  return [
    ...pushed.flatMap((name) => [
      // An index and the image for each processor in it.
      ['sign', ...options, '--recursive', name],
      ['attest', ...options, '--type=spdxjson', `--predicate=${join(folder, MATERIALS_FILE)}`, name],
      ['attest', ...options, '--type=slsaprovenance1', `--predicate=${join(folder, PROVENANCE_FILE)}`, name],
    ]),
    ['sign-blob', ...options, `--bundle=${sums}.sigstore.json`, sums],
    [
      'attest-blob',
      ...options,
      '--type=slsaprovenance1',
      `--statement=${join(folder, STATEMENT_FILE)}`,
      `--bundle=${join(folder, 'provenance.sigstore.json')}`,
    ],
  ];
}

/** Whether a program is installed and prints something. */
async function printsSomething(program: string, args: readonly string[], env: Variables): Promise<boolean> {
  try {
    return (await run(program, args, { env })) !== '';
  } catch (error) {
    if (error instanceof ProgramFailure) return false;
    throw error;
  }
}
