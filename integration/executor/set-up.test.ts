/**
 * Types docs/servers/set-up.md from its first block to its last, with a real archive, on a machine with its own server.
 */
import { randomBytes } from 'node:crypto';
import { cp, readFile, symlink, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { NATIVE_ARCHITECTURE } from '../../emulators/images.ts';
import { type Example, examplesFor, examplesIn, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { run } from '../../scripts/run.ts';
import { shellWord } from '../../src/base/shell.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { KEYS } from '../servers/s3-server.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { PageMachine, STORE_ENDPOINT } from './page-machine.ts';

const ROOT = join(import.meta.dirname, '../..');
const ROOT_PATH = '/usr/local/bin:/usr/sbin:/usr/bin:/openbao';
/** The leader's address in the page's output. */
const SHOWN_ADDRESS = 'https://openbao-0:8200';
/** The edit of a sample configuration for the test's store. */
const WITH_MINIO = `s|^#endpoint:.*|endpoint: ${STORE_ENDPOINT}|; s|^#use-path-style|use-path-style|`;

const examples = examplesFor(import.meta.filename);
const take = (section: string) => examples.take('docs/servers/set-up.md', section);

const folder = shared(() => Folder.start());
const minio = shared(() => MinioServer.start());
const machine = shared(() => PageMachine.start(folder().address));
const clone = () => join(folder().address, 'clone');

/** It ends with the machine. */
let bao: OwnServer;

/** Types the next block of a section in the clone, and compares its output with the page. */
async function typeInClone(section: string): Promise<void> {
  const example = take(section);
  const script = example.script.replace('amd64', NATIVE_ARCHITECTURE);
  expect(linesNotPrinted(example, await run('sh', ['-ec', script], { cwd: clone() }))).toEqual([]);
}

/**
 * Types the next block of a section in root's shell, and compares its output with the page. The shell has only the
 * variables that earlier blocks have exported.
 * @param variables further ones, for this block only
 */
function type(section: string, ...variables: readonly string[]): Promise<string> {
  return typeExample(take(section), ...variables);
}

async function typeExample(example: Example, ...variables: readonly string[]): Promise<string> {
  const save = variables.length === 0 ? 'export -p >~/variables' : '';
  const script = `cd; . ~/variables\n${example.script}${save}`;
  const shell = ['env', '-i', 'HOME=/root', 'NO_COLOR=1', `PATH=${ROOT_PATH}`, ...variables, 'bash', '-ec', script];
  const screen = await machine().onTerminal(shell.map(shellWord).join(' '), {});
  expect(screen).not.toContain('warning');
  expect(linesNotPrinted(example, screen.replaceAll(bao.address, SHOWN_ADDRESS))).toEqual([]);
  return screen;
}

/** Changes a file as the reader does in an editor. */
async function edit(path: string, ...expressions: readonly string[]): Promise<void> {
  await bao.shell(`sed -i ${expressions.map((expression) => `-e ${shellWord(expression)}`).join(' ')} ${path}`);
}

beforeAll(async () => {
  // The build replaces dist/, which other tests use, so it runs in a copy.
  const sources = ['Makefile', 'package.json', 'package-lock.json', 'LICENSE', 'chart', 'emulators', 'scripts', 'src'];
  for (const path of sources) await cp(join(ROOT, path), join(clone(), path), { recursive: true });
  await symlink(join(ROOT, 'node_modules'), join(clone(), 'node_modules'));
  // With a newer lock file, make would install the packages again.
  await utimes(join(clone(), 'package-lock.json'), 0, 0);

  await minio().newBucket('openbao-backups');
  await machine().forwardStore(minio());
  await machine().write('/etc/openbao/seal.key', randomBytes(32).toString('hex'));
  const seal = 'seal "static" { current_key_id = "one", current_key = "file:///etc/openbao/seal.key" }';
  bao = await OwnServer.start(machine().container, folder().address, { port: 8200, seal });
  await bao.shell(`cp ${bao.file} /etc/openbao/openbao.hcl
    /usr/sbin/groupadd openbao; chmod -R go= /etc/openbao
    ln -s /openbao/bao /usr/local/bin; mkdir -p /etc/systemd/system
    bao kv put secret/app/db password=first
    rm /usr/local/bin/backup-executor
    touch /root/variables`);
});

test('the archive of make installs on a server without Node', async () => {
  await typeInClone('Install');
  await bao.shell(`cp -r ${clone()}/archives/*.tar.gz ${ROOT}/docs/systemd /root`);
  await type('Install');
  await type('Install');
  expect(await bao.shell('stat -c %a /etc/backup-executor.env')).toBe('600\n');
});

test('the sample files and the token lead to a backup that restores, without a warning', async () => {
  const screen = await type('Log in', `BAO_ADDR=${bao.address}`, `BAO_TOKEN=${bao.token}`);
  const secrets = {
    BAO_TOKEN: screen.trim().split(/\s/).at(-1) ?? '',
    AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
  };
  await edit(
    '/etc/backup-executor.env',
    ...Object.entries(secrets).map(([name, value]) => `s|^${name}=.*|${name}=${value}|`),
  );
  await edit(
    '/etc/backup-executor.yaml',
    `s|${SHOWN_ADDRESS}|${bao.address}|; /openbao-[12]:/d; /^ca-file/d`,
    WITH_MINIO,
    '$a health-silence: 30s',
  );
  await type('Back up');
  await type('Test the login and the bucket');
  await type('Make the first backup');
  await type('Make the first backup');
  expect(await type('Test that the backup restores')).toContain('level 3 of 4');
});

test('the service backs up as its own user, and replaces the metrics that root has written', async () => {
  await type('Every night, with systemd');
  const journal = await bao.shell('cat /var/tmp/journal');
  expect(journal).toMatch(/^Backed up and verified: \S+-scheduled-/);
  expect(journal).not.toContain('warning');
  expect(await bao.shell('stat -c %U /var/lib/backup-executor/openbao.prom')).toBe('backup-executor\n');
});

test('UNIT-1: the service rehearses as that user, who cannot read the seal outside of it', async () => {
  await expect(bao.shell('/usr/local/bin/systemctl start backup-executor-rehearse.service')).rejects.toThrow();
  expect(await bao.shell('cat /var/tmp/journal')).toMatch(/--seal-file: cannot read .*EACCES/);
  await edit('/etc/backup-executor.yaml', '$a secret: secret/app/db');

  await type('Rehearse every week');
  await type('Rehearse every week');

  const journal = await bao.shell('cat /var/tmp/journal');
  expect(journal).toContain('level 4 of 4');
  expect(journal).not.toContain('warning');
  const asUser = 'setpriv --reuid=backup-executor --regid=backup-executor --init-groups';
  expect(await bao.shell(`${asUser} cat /etc/openbao/seal.key 2>&1 || true`)).toContain('Permission denied');
});

test('UNIT-1: the service copies as that user, and a secret comes back from the copy', async () => {
  const file = '/etc/backup-executor/offsite.yaml';
  await minio().newBucket('openbao-offsite');
  await type('Copy every night');
  await edit(file, WITH_MINIO);
  for (const [name, value] of Object.entries(KEYS))
    await bao.shell(`echo ${value} >/etc/backup-executor/offsite/${name}`);

  await type('Copy every night');

  expect(await bao.shell('cat /var/tmp/journal')).toMatch(/^(?!.*warning).*openbao-offsite.* has 2 backup/s);
  const recover = `/usr/local/bin/backup-executor recover secret/app/db --seal-file=/etc/openbao/openbao.hcl`;
  expect(await bao.shell(`${recover} --config=${file} --file=/root/db; cat /root/db`)).toContain('"first"');
});

test('a monitor gets the made-up failure, and the success of the service', async () => {
  await machine().startNode(
    `http.createServer(({ url }, response) => fs.appendFile('/root/pings', url + '\\n', () => response.end()))
      .listen(8000, '127.0.0.1', () => fs.writeFileSync('/root/pings', ''))`,
  );
  await until('the monitor listens', () => bao.shell('ls /root/pings'));
  await edit(
    '/etc/backup-executor.env',
    "s|^#BACKUP_SUCCESS_URL=.*|BACKUP_SUCCESS_URL='http://127.0.0.1:8000/up?a=1\\&b=2'|",
    's|^#BACKUP_FAILURE_URL=.*|BACKUP_FAILURE_URL=http://127.0.0.1:8000/down|',
  );
  await type('Without Prometheus');
  expect(await bao.shell('cat /root/pings')).toBe('/down\n/up?a=1&b=2\n');
});

test('the extracted rules have the alerts of backups, and not those of the operator', async () => {
  await typeInClone('With Prometheus');
  const rules = await readFile(join(clone(), 'backup-alerts.yaml'), 'utf8');
  expect(rules).toContain('alert: OpenBaoBackupLate');
  expect(rules).not.toContain('alert: OpenBaoOperatorDown');
});

test('the help has the other logins, and the completion loads', async () => {
  expect(await type('Other logins')).toMatch(/--role-id-file[^]*--cert-role|--cert-role[^]*--role-id-file/);
  await type('Shell completion');
});

test('an upgrade, and each step that installs files, leave the edited settings, secrets and units as they are', async () => {
  await bao.shell('sed -i "1i # edited" /etc/systemd/system/backup-executor-*.service');
  const files = '/etc/backup-executor.* /etc/backup-executor/offsite.yaml /etc/systemd/system/*.service';
  const before = await bao.shell(`sha256sum ${files}`);

  await typeExample(examples.take('docs/start/upgrading.md', 'On servers'));
  const installing = examplesIn('docs/servers/set-up.md').filter(
    ({ script, typedBy }) => typedBy !== undefined && script.includes('--mode=6'),
  );
  expect(installing.length).toBeGreaterThanOrEqual(3);
  for (const example of installing) await typeExample(example);

  expect(await bao.shell(`sha256sum ${files}`)).toBe(before);
});

test('all examples are typed', () => {
  expect(examples.left()).toEqual([]);
});
