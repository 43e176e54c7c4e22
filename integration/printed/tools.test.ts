/** The commands of common tools that we print, on a real snapshot and with the tools of this machine. */
import { generateKeyPairSync } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect } from '@jest/globals';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { run as runProgram, succeeds } from '../../scripts/run.ts';
import { ensureTool } from '../../scripts/tools.ts';
import { TOOL_COMMANDS } from '../../src/printed/tools.ts';
import { EXECUTOR } from '../bundles.ts';
import { PageMachine } from '../executor/page-machine.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { type Reading, runnerOf, testCommands } from './cases.ts';
import { onMachine } from './shell.ts';

const NEEDED = ['bzip2', 'gpg', 'python3', 'unzip', 'xz', 'zstd'];

// Before the folder is removed.
afterAll(() => shell('gpgconf --kill all'));

const folder = shared(() => Folder.start());
const machine = shared(() => PageMachine.start(folder().address));
const server = onMachine(() => OwnServer.start(machine().container, folder().address, { port: 8200 }));
const env: Record<string, string> = {};

interface InShell {
  /** Commands before and after the printed one, in the same shell. */
  readonly around?: readonly [string, string];
  /** Runs it as root on the machine with the server. */
  readonly isOnMachine?: true;
}

const executor = `backup-executor() { '${pinnedNode()}' '${EXECUTOR}' "$@"; }`;
const shell = (commands: string) =>
  runProgram('bash', ['-ec', `${executor}\n${commands}`], { cwd: folder().address, env });
const type = (command: string, { around: [before, after] = ['', ''], isOnMachine }: InShell = {}) =>
  isOnMachine ? server().shell(command) : shell(`${before}${command}${after}`);

beforeAll(async () => {
  for (const tool of NEEDED)
    if (!(await succeeds('sh', '-c', `command -v ${tool}`)))
      throw new Error(`This test needs ${NEEDED.join(', ')}. Install ${tool}.`);
  env.PATH = [dirname(await ensureTool('age')), process.env.PATH].join(delimiter);
  env.GNUPGHOME = join(folder().address, 'gnupg');
  const file = join(folder().address, 'saved.snap');
  await server().shell(`bao write secret/db value=kept; bao operator raft snapshot save ${file}; chmod a+r ${file}`);
  await shell(`mkdir -m 700 gnupg; gpg --batch --passphrase '' --quick-generate-key holder default default`);
});

/** A case for a file that `pack` makes of the snapshot: the command that its refusal prints leads to a restore. */
function unpacks(pack: string, fill: Readonly<Record<string, string>>, result = 'new.snap') {
  return async (run: (given: Record<string, never>, reading: Reading) => Promise<string>): Promise<void> => {
    await shell(`rm -rf given new.snap copy.snap unpacked; cp saved.snap copy.snap; ${pack}; rm copy.snap`);
    await run({}, { printedBy: await shell('! backup-executor verify ./given 2>&1'), fill });
    await server().shell('bao write secret/db value=changed');
    expect(await server().execute('restore', join(folder().address, result), '--skip-backup')).toMatchObject({
      exitCode: 0,
    });
    expect(await server().shell('bao read -field=value secret/db')).toBe('kept');
  };
}

const FROM_FILE = { FILE: 'given', NEW: 'new.snap' };
const FROM_OLD = { OLD: 'given', NEW: 'new.snap' };

testCommands(runnerOf(TOOL_COMMANDS, type), {
  unzip: unpacks('python3 -m zipfile -c given copy.snap', { FILE: 'given' }, 'copy.snap'),
  untar: unpacks('tar -czf given copy.snap', { FILE: 'given' }, 'copy.snap'),
  gunzip: unpacks('gzip < saved.snap | gzip > given', FROM_FILE),
  unzstd: unpacks('zstd < saved.snap > given', FROM_FILE),
  unxz: unpacks('xz < saved.snap > given', FROM_FILE),
  bunzip2: unpacks('bzip2 < saved.snap > given', FROM_FILE),
  decodeBase64: unpacks('base64 < saved.snap > given', FROM_FILE),
  async dropStart(run) {
    const headers = 'HTTP/1.1 200 OK\r\n\r\n';
    const behindHeaders = unpacks(`{ printf '${headers}'; cat saved.snap; } > given`, FROM_FILE);
    await behindHeaders((_given, reading) => run({ bytes: headers.length }, reading));
  },
  async decryptAge(run) {
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    await writeFile(join(folder().address, 'identity'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
    await unpacks('age -e -i identity -o given saved.snap', { ...FROM_FILE, IDENTITY: 'identity' })(run);
  },
  decryptGpg: unpacks('gpg -e -r holder -o given saved.snap', FROM_FILE),
  gzip: unpacks('gunzip < saved.snap > given', FROM_OLD),
  // Its header has a file name that is longer than a server reads.
  gzipAgain: unpacks(
    `{ head -c 3 saved.snap; printf '\\10'; head -c 10 saved.snap | tail -c 6; printf '%03000000d\\0' 0
         tail -c +11 saved.snap; } > given`,
    FROM_OLD,
  ),
  packAgain: unpacks('mkdir all; tar -xzf saved.snap -C all; tar -czf given -C all .; rm -r all', FROM_OLD),

  async decryptUnsealKey(run) {
    await using sealed = await OwnServer.startEmpty(machine().container, folder().address, { port: 8300 });
    await shell('gpg --export holder | base64 | tr -d "\\n" > holder.asc');
    const made = await sealed.shell(
      `bao operator init -key-shares=1 -key-threshold=1 -pgp-keys=${join(folder().address, 'holder.asc')}`,
    );
    await writeFile(join(folder().address, 'encrypted'), /Unseal Key 1: (\S+)/.exec(made)?.[1] ?? '');
    const printedBy = await shell('! backup-executor browse --backup=./saved.snap --unseal-keys-file=encrypted 2>&1');
    const key = await run({}, { printedBy, around: ['cat encrypted | ', ' 2>/dev/null'] });
    expect(await sealed.shell(`bao operator unseal ${key}`)).toMatch(/Sealed +false/);
  },
  async unsetVariables(run) {
    await shell(`mkdir -p ours/default/shop theirs; cp saved.snap ours/default/shop
        printf 'provider: file\nbucket: %s/ours\ncluster: shop\n' "$PWD" > ours.yaml`);
    const set = 'export BACKUP_BUCKET=$PWD/theirs; ';
    const list = 'backup-executor list --config=ours.yaml 2>&1';
    const printedBy = await shell(set + list);
    expect(printedBy).not.toContain('saved.snap');
    expect(await run({ names: ['BACKUP_BUCKET'] }, { printedBy, around: [set, `; ${list}`] })).toContain('saved.snap');
  },
  async changeOwner(run) {
    const variables = { BAO_ADDR: server().address, BAO_TOKEN: server().token, BACKUP_HEALTH_SILENCE: '30s' };
    const args = ['backup', '--provider=file', '--bucket=/var/tmp/our backups', '--cluster=shop'];
    const backUpAs = (user: string) => machine().container.execute(args, variables, { user });
    await server().shell("install -d -o 1234 '/var/tmp/our backups'; mkdir '/var/tmp/our backups/default'");
    const { output: printedBy } = await backUpAs('1234');
    await run({ owner: '1234', path: '/var/tmp/our backups' }, { printedBy, isOnMachine: true });
    expect(await backUpAs('1234')).toMatchObject({ exitCode: 0 });
  },
});
