/** Runs the commands of docs/servers/disasters.md as they stand there, on a terminal of a machine with its own server. */
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, test } from '@jest/globals';
import { QUORUM_SECTION, readServerCommands } from '../../scripts/docs/disasters.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import type { ExecutorReport } from '../../src/api/report.ts';
import { shellWord } from '../../src/base/shell.ts';
import { EXECUTOR } from '../bundles.ts';
import { ExecutorContainer, type CommandResult } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { KEYS } from '../servers/s3-server.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { neverAborted, openFor } from '../stores/backups.ts';

const PAGE = await readServerCommands();
const [[PREPARATION = ''] = []] = PAGE.values();
const SEAL_KEY = randomBytes(32).toString('hex');
const STORE_PORT = 9000;

const folder = shared(() => Folder.start());
const minio = shared(() => MinioServer.start());
const machine = shared(() => ExecutorContainer.start(folder().address));

/** It ends with the machine. */
let bao: OwnServer;
let bucket: string;

const sealWith = (id: string): string =>
  `seal "static" { current_key_id = "${id}", current_key = "file:///etc/openbao/seal.key" }`;

/** Runs a script in the shell that the page's first commands prepare. */
function inShell(script: string, variables: Readonly<Record<string, string>> = {}): Promise<CommandResult> {
  const secrets: Readonly<Record<string, string>> = {
    BAO_TOKEN: bao.token,
    AWS_ACCESS_KEY_ID: KEYS.accessKeyId,
    AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey,
  };
  const prepared = PREPARATION.replace(/(\w+)=…/g, (_all, name: string) => `${name}=${secrets[name] ?? ''}`);
  const env = { PATH: '/openbao:/usr/local/bin:/usr/bin', server: bao.address, ...variables };
  return machine().run(['sh', '-ec', `${prepared}\n${script}`], env, { cwd: '/var/tmp' });
}

async function shell(script: string): Promise<string> {
  const { exitCode, output } = await inShell(script);
  if (exitCode !== 0) throw new Error(`${script}: ${output}`);
  return output.trim();
}

/** Answers the first prompt with the word that it asks for. Standard input stays open until the commands have ended. */
const ANSWER = `until [ -e ended ] || grep -q 'Type .*:' screen; do sleep 0.1; done
  if grep -q 'Type yes' screen; then printf 'yes\\r'; elif grep -q 'Type "restore"' screen; then printf 'restore\\r'; fi
  until [ -e ended ]; do sleep 0.1; done`;

/** Runs a block on a terminal, expects it to succeed, and returns the screen. */
type RunBlock = (variables?: Readonly<Record<string, string>>) => Promise<string>;

const onTerminal =
  (block: string): RunBlock =>
  async (variables) => {
    const command = `timeout --foreground 120 sh -ec ${shellWord(block)}; code=$?; touch ended; exit $code`;
    const { exitCode, output } = await inShell(
      `rm -f ended; : >screen; (${ANSWER}) | script --quiet --flush --return --command ${shellWord(command)} screen`,
      { NO_COLOR: '1', ...variables },
    );
    if (exitCode !== 0) throw new Error(`${block} ended with ${exitCode}:\n${output}`);
    return output;
  };

const drilled: string[] = [];

/** Declares the test of a section. It gets a function for each block, in the page's order, and fails unless it calls all. */
function drill(title: string, outcome: string, play: (...blocks: RunBlock[]) => Promise<void>): void {
  drilled.push(title);
  test(`${title}: ${outcome}`, async () => {
    const blocks = PAGE.get(title) ?? [];
    const left = new Set(blocks);
    const tracked =
      (block: string): RunBlock =>
      (variables) => {
        left.delete(block);
        return onTerminal(block)(variables);
      };
    await play(...blocks.map(tracked));
    expect([...left]).toEqual([]);
  });
}

async function write(path: string, text: string): Promise<void> {
  await writeFile(join(folder().address, 'next'), text);
  await machine().run(['install', '-D', join(folder().address, 'next'), path]);
}

/** Writes a configuration file for a bucket of MinIO. */
function configure(path: string, name: string, { address } = bao): Promise<void> {
  const store = { endpoint: `http://localhost:${STORE_PORT}`, bucket: name, 'use-path-style': true };
  const cluster = { address, cluster: 'production', origin: 'production-1', 'health-silence': '30s' };
  return write(path, JSON.stringify({ ...store, ...cluster }));
}

async function backUp(): Promise<ExecutorReport & { readonly key: string }> {
  await shell('backup-executor backup --report-file=report.json');
  const report = JSON.parse(await shell('cat report.json')) as ExecutorReport;
  return { ...report, key: report.backup?.key ?? '' };
}

const put = (path: string, value: string): Promise<string> => bao.shell(`bao kv put ${path} value=${value}`);
const get = (path: string, server = bao): Promise<string> =>
  server.shell(`bao kv get -field=value ${path}`, bao.token).then((value) => value.trim());

async function emptyBucket(): Promise<void> {
  await using store = await openFor(minio().target(bucket), minio().credentials);
  for (const { key } of await Array.fromAsync(store.list('', neverAborted)))
    await store.delete(key, neverAborted);
}

/** Lets the machine reach MinIO on a port of its own. */
async function forwardStore(): Promise<void> {
  const { hostname, port } = new URL(`http://${minio().addressForContainers ?? ''}`);
  const forward = `net.createServer((one) => stream.pipeline(one, net.connect(${port}, '${hostname}'), one, () => {}))
    .listen(${STORE_PORT}, 'localhost')`;
  await machine().run(['sh', '-c', '"$0" --eval "$1" >/dev/null 2>&1 &', pinnedNode(), forward]);
}

beforeAll(async () => {
  await forwardStore();
  await write('/usr/local/bin/backup-executor', `#!/bin/sh\nexec ${pinnedNode()} ${EXECUTOR} "$@"\n`);
  await write('/etc/openbao/seal.key', SEAL_KEY);
  const sealKeyId = (await machine().run(['sha256sum', '/etc/openbao/seal.key'])).output.slice(0, 8);
  bao = await OwnServer.start(machine(), folder().address, { port: 8200, seal: sealWith(sealKeyId) });
  await shell(`cp ${bao.file} /etc/openbao/openbao.hcl`);
});

beforeEach(async () => {
  bucket = await minio().newProtectedBucket('versions');
  await configure('/etc/backup-executor.yaml', bucket);
  await put('secret/app/db', 'good');
});

drill(
  'A secret is deleted',
  'it comes back from an older backup, and nothing else changes',
  async (recover) => {
    await backUp();
    await bao.shell('bao kv delete secret/app/db');
    await put('secret/app/other', 'newer');
    await backUp();
    await recover();
    expect([await get('secret/app/db'), await get('secret/app/other')]).toEqual(['good', 'newer']);
    expect(await shell('ls')).not.toContain('db.json');
  },
);

drill('A folder or an engine is gone', 'the engine is enabled again, with its secrets', async (recover) => {
  await put('secret/mail/smtp', 'also-good');
  await backUp();
  await bao.shell('bao secrets disable secret');
  await recover();
  expect([await get('secret/app/db'), await get('secret/mail/smtp')]).toEqual(['good', 'also-good']);
});

drill('A bad change', 'a restore takes it back, and can be undone', async (restore, undo) => {
  await backUp();
  const time = new Date().toISOString();
  await put('secret/app/db', 'bad');
  await backUp();
  await put('secret/app/db', 'in-no-backup');

  const screen = await restore({ time });
  expect(await get('secret/app/db')).toBe('good');
  await undo({ backup: /to undo:\s+backup-executor restore (\S+)/.exec(screen)?.[1] ?? '' });
  expect(await get('secret/app/db')).toBe('in-no-backup');
});

drill(
  '`latest` is refused',
  'the comparison names the secret in which the candidates differ',
  async (compare) => {
    const { key: backup } = await backUp();
    await put('secret/app/db', 'discarded');
    await backUp();
    await shell(`backup-executor restore ${backup}`);
    const refusal = await inShell('backup-executor restore latest');
    expect(refusal.exitCode).toBe(2);
    const [other = '', restored] = [...refusal.output.matchAll(/^ +backup-executor restore (\S+)/gm)].map(
      ([, candidate]) => candidate,
    );
    expect(restored).toBeDefined();
    expect(await compare({ backup: restored ?? '', other })).toContain('~ secret/app/db');
    expect(await get('secret/app/db')).toBe('good');
  },
);

drill('Retention is held', 'accepting the newest backup ends the hold for good', async (accept) => {
  await bao.shell('bao secrets enable -path=old kv');
  for (const name of ['a', 'b', 'c']) await put(`old/${name}`, 'obsolete');
  await backUp();
  await bao.shell('bao secrets disable old');
  const { key: backup, held } = await backUp();
  expect(held).toMatchObject({ reason: 'EntriesLost' });
  await accept({ backup });
  expect((await backUp()).held).toBeUndefined();
});

drill(
  'Backups have stopped',
  'the commands fail until the cause is fixed, and then back up',
  async (retry) => {
    await configure('/etc/backup-executor.yaml', 'mistyped');
    await expect(retry()).rejects.toThrow('ended with 23');
    await configure('/etc/backup-executor.yaml', bucket);
    await retry();
    await shell(
      'backup-executor recover secret/app/db --seal-file=/etc/openbao/openbao.hcl --file=found.json',
    );
    expect(JSON.parse(await shell('cat found.json'))).toEqual({ value: 'good' });
  },
);

drill('The bucket is emptied', 'the data comes back from its versions', async (restore) => {
  await backUp();
  const time = new Date().toISOString();
  await put('secret/app/db', 'bad');
  await emptyBucket();
  await restore({ time });
  expect(await get('secret/app/db')).toBe('good');
});

drill('The store is gone', 'the data comes back from the copy', async (restore) => {
  const offsite = { provider: 'file', bucket: '/var/tmp/offsite' };
  const cluster = {
    address: bao.address,
    cluster: 'production',
    origin: 'production-1',
    'health-silence': '30s',
  };
  await write('/var/tmp/offsite.yaml', JSON.stringify({ ...offsite, ...cluster }));
  await backUp();
  await shell('mkdir offsite; backup-executor copy --to=offsite.yaml');
  await put('secret/app/db', 'bad');
  await configure('/etc/backup-executor.yaml', 'gone');
  await restore();
  expect(await get('secret/app/db')).toBe('good');
});

test('each section with commands has a drill, here or in integration/quorum.test.ts', () => {
  const [introduction, ...sections] = [...PAGE].filter(([, blocks]) => blocks.length > 0);
  expect(introduction?.[1]).toEqual([PREPARATION]);
  expect(sections.map(([title]) => title).sort()).toEqual([...drilled, QUORUM_SECTION].sort());
});

// The last one, since it ends the server of the others.
drill(
  'All servers are lost',
  'bucket and seal key bring secrets and logins to a new server, whose backups continue',
  async (list, restore, backUpAgain, extractKey) => {
    await backUp();
    await bao[Symbol.asyncDispose]();
    await shell('rm -r /var/tmp/8200 /etc/openbao/seal.key');
    const saved = `kind: Secret\ndata:\n  key: ${Buffer.from(SEAL_KEY).toString('base64')}\n`;
    await write('/var/tmp/bao-seal-key.yaml', saved);

    const id = (await extractKey()).trim();
    expect(await list()).toContain(`"${id}"`);
    const fresh = await OwnServer.startEmpty(machine(), folder().address, { port: 8300, seal: sealWith(id) });
    await restore({ server: fresh.address });
    await fresh.restart();
    expect(await until('the server serves', () => get('secret/app/db', fresh))).toBe('good');

    await configure('/etc/backup-executor.yaml', bucket, fresh);
    await backUpAgain();
    expect((await backUp()).held).toBeUndefined();
  },
);
