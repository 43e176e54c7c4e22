/** Types the manual's examples of making, keeping and choosing backups, on a machine with its own server. */
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { stripVTControlCharacters } from 'node:util';
import { beforeAll, expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { examplesFor, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { shellWord } from '../../src/base/shell.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { PageMachine, type Values } from './page-machine.ts';

const CHOOSING = 'docs/reference/choosing-a-backup.md';
const OPENING = 'docs/reference/opening-a-backup.md';
const PROTECT = 'docs/back-up/protect-backups.md';
const REHEARSALS = 'docs/back-up/rehearsals.md';
const RETENTION = 'docs/back-up/retention.md';
const STORES = 'docs/back-up/stores.md';

const BUCKET = 'openbao-backups';
/** What a command of the manual has from an earlier run: the name or ID of a backup, a time, or the bucket. */
const ARGUMENT = /default\/bao\/\S+\.snap|\b[b-df-hj-np-tv-xz]{8}\b|\d{4}-\S+Z|\bBUCKET\b/g;

const examples = examplesFor(import.meta.filename);
const folder = shared(() => Folder.start());
const minio = shared(() => MinioServer.start());
const machine = shared(() => PageMachine.start(folder().address));

/** It ends with the machine. */
let bao: OwnServer;
/** The names of the first five backups, oldest first. */
const first: string[] = [];
/** A time between the third and the fourth of them, and one after the fifth. */
const times: string[] = [];

/** How the test types an example. */
interface Typing {
  /** The values of this run for each {@link ARGUMENT}, in their order. */
  readonly args?: readonly string[];
  readonly env?: Values;
  readonly exitCode?: number;
}

/** Runs a script on a terminal, and returns the screen, whose last line has the exit code. */
async function onScreen(script: string, env: Values = {}): Promise<string> {
  const variables = Object.entries({ BACKUP_HEALTH_SILENCE: '30s', ...env }).map((entry) => entry.join('='));
  const command = ['env', '--unset=BACKUP_CONFIG', ...variables, 'sh', '-ec', script].map(shellWord).join(' ');
  const screen = await machine().onTerminal(`${command} && :; echo "exit code $?"`, { BAO_TOKEN: bao.token });
  return stripVTControlCharacters(screen).trimEnd();
}

/** Types the next example of a section, and expects its exit code and the lines that it shows. */
async function type(page: string, section: string, typing: Typing = {}): Promise<string> {
  const { args = [], env, exitCode = 0 } = typing;
  const example = examples.take(page, section);
  const left = [...args];
  expect(example.script.match(ARGUMENT) ?? []).toHaveLength(args.length);
  const script = example.script.replaceAll(ARGUMENT, () => left.shift() ?? '');
  const screen = await onScreen(script, env);
  expect({ screen, missing: linesNotPrinted(example, screen) }).toEqual({
    screen: expect.stringMatching(`exit code ${exitCode}$`),
    missing: [],
  });
  return screen;
}

/** Runs a command that the manual does not show, and expects its exit code. */
async function execute(line: string, exitCode = 0): Promise<string> {
  const screen = await onScreen(`backup-executor ${line} --config bao.yaml`);
  expect(screen).toMatch(new RegExp(`exit code ${exitCode}$`));
  return screen;
}

const backupIn = (screen: string): string => /Backed up and verified: (\S+)/.exec(screen)?.[1] ?? '';

const backUp = async (): Promise<string> => backupIn(await execute('backup --kind=scheduled'));

/** Waits for the next whole second, and returns it as the manual writes times. */
async function nextSecond(): Promise<string> {
  const time = new Date(Math.ceil(Date.now() / 1_000) * 1_000);
  await until('the second has begun', () => Date.now() > time.getTime());
  return time.toISOString().replace('.000', '');
}

beforeAll(async () => {
  await machine().write('/etc/openbao/seal.key', randomBytes(32).toString('hex'));
  const seal = 'seal "static" { current_key_id = "2026-01", current_key = "file:///etc/openbao/seal.key" }';
  bao = await OwnServer.start(machine().container, folder().address, { port: 8200, id: 'bao-1', seal });
  await bao.shell(`cp ${bao.file} /etc/openbao/openbao.hcl
    mkdir -p /mnt/offsite/openbao /mnt/backups/openbao
    for name in api db ldap mail oidc smtp; do bao kv put secret/team/$name password=right; done
    bao secrets enable -path=payments kv-v2
    until bao read payments/config; do sleep 0.2; done
    for name in bank cards invoices; do bao kv put payments/$name password=right; done
    cd /var/tmp
    bao operator raft snapshot save last-night.snap
    tar -cf last-night.tar last-night.snap`);
  await minio().enableVersioning(await minio().newBucket(BUCKET));
  const store = {
    endpoint: `http://${minio().addressForContainers}`,
    'use-path-style': true,
    bucket: BUCKET,
  };
  const cluster = { address: bao.address, cluster: 'bao', origin: 'production-1' };
  await machine().write('/var/tmp/bao.yaml', stringify({ ...store, ...cluster }));
});

test('backups are checked, made and listed', async () => {
  expect(await execute('check')).toMatch(/a delete marker hides the object[^]*versions, but no lock/);
  first.push(backupIn(await execute('backup')), await backUp(), await backUp());
  times.push(await nextSecond());
  first.push(await backUp(), await backUp());
  times.push(await nextSecond());
  expect(await execute('list')).toMatch(new RegExp(`${first.map(shortId).join('[^]*')}.*latest`));
  expect(await type(STORES, 'Test the bucket')).toContain(`arn:aws:s3:::${BUCKET}/default/bao/*`);
  await type('docs/reference/failure-codes.md', 'Failure codes', { exitCode: 23 });
});

test('the variables of bao and a folder are enough for a backup', async () => {
  await type('docs/reference/environment.md', 'The environment of `bao` and `vault`');
  await type(STORES, 'Folders', { env: { BAO_ADDR: bao.address } });
});

test('a backup is chosen as the latest, by its ID, by a time, or as a file', async () => {
  const section = 'The latest backup, an ID, or a time';
  const [, second = '', third, , fifth] = first;
  await type(CHOOSING, section);
  expect(await type(CHOOSING, section)).toContain(fifth);
  expect(await type(CHOOSING, section, { args: [shortId(second)] })).toContain(second);
  expect(await type(CHOOSING, section, { args: times.slice(0, 1) })).toContain(third);
  await type(CHOOSING, 'Names and IDs');
  await type(CHOOSING, 'Snapshot files');
  await type(CHOOSING, 'A file that is not a snapshot', { exitCode: 17 });
});

test('prune explains its plan, refuses months, and keeps young backups', async () => {
  await type(RETENTION, 'Try rules before you set them');
  await type(RETENTION, 'Ages', { exitCode: 2 });
  const env = { BACKUP_ENDPOINT: `http://${minio().addressForContainers}`, BACKUP_USE_PATH_STYLE: 'true' };
  await type(PROTECT, 'Backups that cannot delete', { args: [BUCKET], env });
});

test('a backup opens with its seal, and is rehearsed as a file is', async () => {
  await type(OPENING, 'How a backup is opened');
  await type(OPENING, 'Errors', { exitCode: 2 });
  await type(REHEARSALS, 'Without Kubernetes');
  await type(REHEARSALS, 'Without Kubernetes');
  await bao.shell('ln -s /openbao /var/tmp/new');
  await type('docs/run/upgrades.md', 'On servers');
}, 300_000);

test('one verification marks a damaged backup of a copy', async () => {
  const [settings = ''] = /# offsite.yaml\n[^`]+/.exec(await readFile(PROTECT, 'utf8')) ?? [];
  await machine().write('/var/tmp/offsite.yaml', settings);
  await type(PROTECT, 'Without Kubernetes');
  const copied = `/mnt/offsite/openbao/${first[0]}`;
  // By chance, damage in compressed data breaks gzip or tar first. The page shows a wrong checksum.
  await bao.shell(`for at in $(seq 3000 100 6000); do
      cp ${copied} /tmp/damaged.snap; printf damage | dd of=/tmp/damaged.snap bs=1 seek=$at conv=notrunc
      /usr/local/bin/backup-executor verify /tmp/damaged.snap 2>&1 | grep 'checksum of state.bin' && break
    done
    cp /tmp/damaged.snap ${copied}`);
  await type(REHEARSALS, 'Verify old backups');
  await type(REHEARSALS, 'Verify old backups', { exitCode: 17 });
  expect(await onScreen('backup-executor list --config offsite.yaml')).toContain('unusable');
});

test('a disabled engine opens a break, which one acceptance ends', async () => {
  await bao.shell('bao secrets disable payments');
  const held = await execute('backup');
  expect(held).toMatch(/Retention is held[^]*KV 2 engine with 3 secrets[^]*compare[^]*accepted-backup/);
  const lacking = backupIn(held);
  const [older, newer] = [first[4] ?? '', lacking].map(shortId);
  expect(await execute(`compare ${older} ${newer} --seal-file=/etc/openbao/openbao.hcl`)).toMatch(
    /- payments\/ \(UUID[^]*- payments\/bank[^]*- payments\/cards[^]*- payments\/invoices/,
  );
  expect(await execute('restore --dry-run', 2)).toMatch(
    new RegExp(`latest is refused[^]*restore ${newer} --dry-run[^]*the last backup with[^]*restore ${older} --dry-run`),
  );
  expect(await execute(`backup --accepted-backup=${lacking}`)).not.toContain('held');
  expect(await execute('list')).not.toContain('held');
});

test('prune deletes a named backup', async () => {
  const made = await backUp();
  const newest = await backUp();
  await type(RETENTION, 'Delete one backup', { args: [shortId(made)] });
  expect(await execute('list')).not.toContain(shortId(made));
  expect(await execute('list')).toContain(shortId(newest));
});

test('latest is refused after the restore of an older backup', async () => {
  const monday = await backUp();
  await bao.shell('bao kv put secret/team/db password=wrong');
  await backUp();
  await execute(`restore ${monday} --yes`);
  expect(await execute('restore --dry-run', 2)).toMatch(
    new RegExp(`has since been restored[^]*Choose one of these 2 backups[^]*restore ${shortId(monday)} --dry-run`),
  );
});

test('an emptied bucket is listed as it was', async () => {
  await using store = await openFor(minio().target(BUCKET), minio().credentials);
  for (const { key } of await Array.fromAsync(store.list('', neverAborted))) await store.delete(key, neverAborted);
  const screen = await type(PROTECT, 'S3', { args: times.slice(1) });
  for (const name of first) expect(screen).toContain(shortId(name));
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));
