/** Plays a known difference between two versions: the rehearsal names it, and an upgrade in place shows it. */
import { mkdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { expect } from '@jest/globals';
import { IMAGES } from '../../emulators/images.ts';
import { ensureImages } from '../../scripts/images.ts';
import { copyProgramFrom } from '../../scripts/images/copy-program.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

type Version = 'vault119' | 'vault' | 'openbao24' | 'openbao26' | 'openbao';

/** One thing that two versions answer differently. Its scripts run with the root token. */
export interface UpgradeCase {
  readonly from: Version;
  readonly to: Version;
  /** Lines of both servers' configuration. */
  readonly config?: string;
  /** A variable that only the old server has, as `NAME=value`. */
  readonly variable?: string;
  readonly setUp: string;
  /** How many ordinary policies stand beside it. */
  readonly policies?: number;
  /** What the rehearsal prints, from the start of its first line after the heading. */
  readonly printed: RegExp;
  /** By default 46. */
  readonly exitCode?: number;
  /** A real request, and what the old and the new server say: `succeeded`, or a part of the output. */
  readonly probe: readonly [script: string, before: string, after: string];
  /** What the rehearsal advises. It brings the old answer back. */
  readonly remedy?: string;
}

/** What each case starts with, and the functions of its scripts. */
const SECRETS = `
  bao auth enable userpass
  for path in a shop/web/db shop/private/x al+ci/db; do bao write secret/$path value=confidential; done`;
const FUNCTIONS = `
  policy() { echo "$2" | bao policy write $1 -; }
  user() { bao write auth/userpass/users/u password=pw token_policies=p; }
  person() {
    user; bao write identity/entity-alias name=u mount_accessor=$(bao read -field=accessor sys/auth/userpass) \\
      canonical_id=$(bao write -field=id identity/entity name=entity-of-u metadata="$1")
  }
  as_u() { VAULT_TOKEN=$(bao write -field=token auth/userpass/login/u password=pw) "$@"; }
  as_job() { token=$(bao write -field=token auth/jwt/login role=$1 jwt=$2); shift 2; VAULT_TOKEN=$token "$@"; }`;

/** Gives the user a policy that has one field twice. */
export const WITH_DUPLICATE = `user
  echo 'path "secret/a" { capabilities = ["list"], capabilities = ["read"] }' | bao write sys/policies/acl/p policy=-`;

/** A rule of a policy. */
export function rule(path: string, capability: string): string {
  return `path "${path}" { capabilities = ["${capability}"] }\n`;
}

/** Starts a machine with the programs of some cases for all tests of a file, and returns what plays one. */
export function casePlayer(
  cases: Readonly<Record<string, UpgradeCase>>,
): (name: string, each: UpgradeCase) => Promise<void> {
  const versions = [...new Set(Object.values(cases).flatMap(({ from, to }) => [from, to]))];
  const folder = shared(() => Folder.start());
  const programOf = (version: Version): string =>
    join(folder().address, version, version.startsWith('vault') ? 'vault' : 'bao');
  const machine = shared(async () => {
    await ensureImages(versions);
    for (const version of versions) {
      await mkdir(join(folder().address, version));
      await copyProgramFrom(IMAGES[version], basename(programOf(version)), dirname(programOf(version)));
    }
    return ExecutorContainer.startOn('debianServer', ['bao'], [folder().address]);
  });

  return async (name, each) => {
    const port = 8200 + 2 * Object.keys(cases).indexOf(name);
    const { from, to, config = '', variable = '', setUp, policies = 0, printed, exitCode = 46, probe, remedy } = each;
    const program = `env ${variable} ${programOf(from)}`;
    await using server = await OwnServer.start(machine(), folder().address, { port, program, config });
    const shell = (script: string): Promise<string> => server.shell(`${FUNCTIONS}\n${script}`);
    const [script, before, after] = probe;
    const answer = (): Promise<string> => shell(`(${script}) >/tmp/${port} 2>&1 && echo succeeded; cat /tmp/${port}`);
    await shell(`${SECRETS}\n${setUp}
        for n in $(seq ${policies}); do policy app-$n 'path "secret/app-'$n'/*" { capabilities = ["read"] }'; done`);
    expect(await answer()).toContain(before);
    const snapshot = `/tmp/${port}.snap`;
    const keys = join(folder().address, `${port}.keys`);
    await shell(`bao operator raft snapshot save ${snapshot}`);
    await writeFile(keys, server.keys.join('\n'));

    const programs = [`--server-binary=${programOf(from)}`, `--upgrade-to=${programOf(to)}`];
    const result = await server.execute('rehearse', snapshot, ...programs, `--unseal-keys-file=${keys}`, '--quiet');

    const lines = result.output.replace(/.*?Rehearsed the upgrade[^\n]*\n\s*/s, '');
    expect({ exitCode: result.exitCode, lines }).toEqual({ exitCode, lines: expect.stringMatching(printed) });
    expect(lines).not.toContain('confidential');
    await server.upgrade(programOf(to));
    await until('the new server has loaded the data', () =>
      shell(`grep -E 'post-unseal setup (complete|failed)' /var/tmp/${port}.log && sleep 2`),
    );
    const upgraded = await answer();
    expect(upgraded).toContain(after);
    expect(upgraded).not.toContain(before);
    if (remedy === undefined) return;
    await shell(remedy);
    expect(await answer()).toContain(before);
  };
}
