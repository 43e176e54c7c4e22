/** Types docs/servers/compose.md with the real Compose and the executor's image, and runs its crontabs. */
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { IMAGES } from '../../emulators/images.ts';
import { codeBlocksIn, type Example, examplesFor, examplesIn, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { run } from '../../scripts/run.ts';
import { shellWord } from '../../src/base/shell.ts';
import { PageMachine } from '../executor/page-machine.ts';
import { onMachine, SEAL } from '../printed/shell.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { KEYS } from '../servers/s3-server.ts';
import { shared } from '../servers/shared.ts';
import { cronJobs } from './crontab.ts';
import { ComposeProject } from './project.ts';

const ROOT = join(import.meta.dirname, '../..');
const PAGE = 'docs/servers/compose.md';
/** The name that the page gives to the executor's image. */
const IMAGE = 'localhost/backup-executor';
const SCHEDULES = ['0 3 * * *', '0 4 * * 0'];

const examples = examplesFor(import.meta.filename);
const [build, add, defineBao, check, first] = [
  'Build the image',
  'Add the services',
  'Log in',
  'Log in',
  'Back up and rehearse',
].map((section) => examples.take(PAGE, section)) as [Example, Example, Example, Example, Example];
const [include = ''] = codeBlocksIn(PAGE, 'yaml');
const [COMPOSE_CRONTAB = '', SERVER_CRONTAB = ''] = codeBlocksIn(PAGE, 'crontab');
/** The commands that the page links to, which print a token for backups. */
const CREATE_TOKEN = examplesIn('docs/servers/set-up.md').find(({ section }) => section === 'Log in')?.script ?? '';

/** The value of `clone` in the shell that has built the image. */
let clone = '';
beforeAll(async () => {
  clone = (await run('bash', ['-ec', `${build.script}echo "$clone"`], { cwd: ROOT })).split('\n').at(-1) ?? '';
});
afterAll(() => run('docker', ['rmi', IMAGE]));

/** Sets variables in the text of a sample, also those that it has as comments. */
function withValues(sample: string, values: Readonly<Record<string, string>>): string {
  return Object.entries(values).reduce((text, [name, value]) => {
    const line = new RegExp(`^#?${name}=.*`, 'm');
    expect(text).toMatch(line);
    return text.replace(line, `${name}=${value}`);
  }, sample);
}

/** Follows the page up to the editing of the settings. */
async function setUp(project: ComposeProject, settings: Readonly<Record<string, string>>): Promise<void> {
  await project.bao('kv', 'put', 'secret/app/db', 'password=first');
  await project.type(`clone=${shellWord(clone)}\n${add.script}`);
  await project.edit('compose.yaml', (text) => text + include);
  const screen = await project.type(`export BAO_TOKEN=${project.rootToken}\n${defineBao.script}${CREATE_TOKEN}`);
  const token = screen.trim().split('\n').at(-1) ?? '';
  await project.edit('bao-backup/settings.env', (text) => withValues(text, { BAO_TOKEN: token, ...settings }));
}

/** Types a block, and compares its output with the page. */
async function type(project: ComposeProject, example: Example, replies?: Record<string, string>): Promise<void> {
  const screen = await project.type(example.script, replies);
  expect(screen).not.toMatch(/warn/i);
  expect(linesNotPrinted(example, screen)).toEqual([]);
}

/** Runs each job of the page's crontab once, and returns what cron would mail for each. */
async function runCrontab({ folder, home }: ComposeProject): Promise<string[]> {
  const jobs = cronJobs(COMPOSE_CRONTAB.replaceAll('/srv/openbao', folder), home);
  expect(jobs.map(({ schedule }) => schedule)).toEqual(SCHEDULES);
  const mails: string[] = [];
  for (const { command } of jobs) mails.push(await run('sh', ['-c', '"$@" 2>&1', 'sh', ...command]));
  return mails;
}

describe('with a static seal and a bucket', () => {
  const minio = {
    image: IMAGES.minio,
    entrypoint: ['sh', '-ec', 'mkdir -p /data/openbao-backups; exec minio server /data'],
    environment: { MINIO_ROOT_USER: KEYS.accessKeyId, MINIO_ROOT_PASSWORD: KEYS.secretAccessKey, MINIO_UPDATE: 'off' },
  };
  const logRequests = 'http.createServer(({ url }, response) => response.end(console.log(url))).listen(8000)';
  const monitor = { image: IMAGE, entrypoint: ['/app/node', '--eval', logRequests] };
  const project = shared(() => ComposeProject.start({ seal: 'static', services: { minio, monitor } }));

  test('the page leads to a verified backup and a rehearsal that opens it', async () => {
    await setUp(project(), {
      AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
      BACKUP_ENDPOINT: 'http://minio:9000',
      BACKUP_USE_PATH_STYLE: 'true',
      BACKUP_SUCCESS_URL: 'http://monitor:8000/backup',
      REHEARSAL_SUCCESS_URL: 'http://monitor:8000/rehearsal',
    });
    await type(project(), check);
    await type(project(), first);
  });

  test('copying the samples again replaces no edited file', async () => {
    const settings = (): Promise<string> => readFile(join(project().folder, 'bao-backup/settings.env'), 'utf8');
    const edited = await settings();
    expect(await project().type(`set +e; clone=${shellWord(clone)}\n${add.script}`)).toContain('File exists');
    expect(await settings()).toBe(edited);
  });

  test('cron backs up and rehearses, and only those runs report their success', async () => {
    expect(await runCrontab(project())).toEqual(['', expect.stringContaining('level 3 of 4')]);
    expect(await project().compose('logs', '--no-log-prefix', 'monitor')).toBe('/backup\n/rehearsal');
  });

  test('recover brings a deleted secret back, with the token of the shell', async () => {
    await project().bao('kv', 'delete', 'secret/app/db');
    await project().type('backup-executor recover secret/app/db --to secret/app/db', { 'Type yes': 'yes' });
    expect(await project().bao('kv', 'get', '-field=password', 'secret/app/db')).toBe('first');
  });

  test('after OpenBao is gone, a secret can be saved to a file, and that does not start OpenBao', async () => {
    const recover = 'backup-executor recover secret/app/db --file=db.json';
    await project().compose('rm', '--stop', '--force', '--volumes', 'openbao');
    const [, advised = ''] = /If it is gone: (.+)/.exec(await project().type(`${recover} || true`)) ?? [];
    await project().type(`${advised}\n${recover}`);
    expect(await readdir(join(project().folder, 'bao-backup/files'))).toContain('db.json');
    expect(await project().compose('ps', '--quiet', 'openbao')).toBe('');
  });
});

describe('with a Shamir seal and a folder', () => {
  const project = shared(() => ComposeProject.start({ seal: 'shamir' }));

  test('the rehearsal asks for the unseal key, and opens the backup', async () => {
    const store = join(project().home, 'store');
    await mkdir(store);
    await setUp(project(), { BACKUP_PROVIDER: 'file', BACKUP_BUCKET: '/backups' });
    await project().edit('bao-backup/settings.env', (text) => text.replaceAll(/^(BACKUP_REGION|AWS_\w+)=.*/gm, ''));
    await project().edit('bao-backup/compose.yaml', (text) =>
      text.replace(/#(volumes:\s+)#(.*)\/mnt\/backups\/openbao/, `$1$2${store}`),
    );
    await type(project(), first, { '(hidden)': project().unsealKey });
  });

  test('cron has no unseal key, and its rehearsal passes at level 2', async () => {
    expect(await runCrontab(project())).toEqual(['', expect.stringContaining('level 2 of 4')]);
  });

  test('restore brings a deleted secret back, and the command in the crontab then backs up, as it advises', async () => {
    await project().bao('kv', 'delete', 'secret/app/db');
    const screen = await project().type('backup-executor restore latest', { 'Type "restore"': 'restore' });
    expect(await project().bao('kv', 'get', '-field=password', 'secret/app/db')).toBe('first');
    expect(screen).toContain('Use the command in your crontab');
    const [, command = ''] = /^0 3 \* \* \* (.+)$/m.exec(COMPOSE_CRONTAB) ?? [];
    const listed = await project().type(`${command}\nbackup-executor list`);
    expect(listed).toMatch(/pre-restore.*\n.*scheduled.*latest|scheduled.*latest.*\n.*pre-restore.*\n.*scheduled/);
  });
});

describe('on a server without Docker', () => {
  const folder = shared(() => Folder.start());
  const machine = shared(() => PageMachine.start(folder().address));
  const bao = onMachine(() => OwnServer.start(machine().container, folder().address, { port: 8200, seal: SEAL }));

  test('cron backs up and rehearses with the files of the set-up for servers', async () => {
    await bao().shell(`install -D ${bao().file} /etc/openbao/openbao.hcl; ln -s /openbao/bao /usr/local/bin`);
    const printed = await bao().shell(`bash -ec ${shellWord(CREATE_TOKEN)}`);
    await machine().setServiceToken(printed.trim().split('\n').at(-1) ?? '');
    const settings = { address: bao().address, provider: 'file', bucket: await folder().newBucket(), cluster: 'bao' };
    await machine().write('/etc/backup-executor.yaml', JSON.stringify(settings));
    const jobs = cronJobs(SERVER_CRONTAB, '/root');
    expect(jobs.map(({ schedule }) => schedule)).toEqual(SCHEDULES);

    const results = [];
    for (const { command } of jobs) results.push(await machine().container.run(command));

    expect(results).toEqual([
      { exitCode: 0, output: '' },
      { exitCode: 0, output: expect.stringMatching(/-scheduled-.*level 3 of 4/s) },
    ]);
  });
});

test('all examples are typed', () => {
  expect(examples.left()).toEqual([]);
});
