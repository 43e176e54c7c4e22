/** Runs the commands that docs/servers/disasters.md leads to, on a terminal of a machine with its own server. */
import { randomBytes } from 'node:crypto';
import { stripVTControlCharacters } from 'node:util';
import { beforeAll, beforeEach, expect, test } from '@jest/globals';
import { type Example, linesNotPrinted, readPage } from '../../scripts/docs/examples.ts';
import type { ExecutorReport } from '../../src/api/report.ts';
import { SNAPSHOT_POLICY } from '../../src/model/backup-login.ts';
import type { CommandResult } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import {
  LOGIN_PROOFS,
  LOGINS_SECTION,
  OUTAGE_EXAMPLES,
  PageMachine,
  PREPARATION_SECTION,
  STORE_ENDPOINT,
  type Values,
} from './page-machine.ts';

const SEAL_KEY = randomBytes(32).toString('hex');

const folder = shared(() => Folder.start());
const minio = shared(() => MinioServer.start());
const page = shared(() => PageMachine.start(folder().address));
const machine = () => page().container;

/** It ends with the machine. */
let bao: OwnServer;
let bucket: string;

const sealWith = (id: string): string =>
  `seal "static" { current_key_id = "${id}", current_key = "file:///etc/openbao/seal.key" }`;

const withServer = (variables?: Values): Values => ({
  BAO_TOKEN: bao.token,
  server: bao.address,
  ...variables,
});
const inShell = (script: string): Promise<CommandResult> => page().inShell(script, withServer());

async function shell(script: string): Promise<string> {
  const { exitCode, output } = await inShell(script);
  if (exitCode !== 0) throw new Error(`${script}: ${output}`);
  return output.trim();
}

/** Runs a block on a terminal, expects it to succeed, and returns the screen. */
type RunBlock = (variables?: Values) => Promise<string>;

const onTerminal =
  (block: string): RunBlock =>
  (variables) =>
    page().onTerminal(block, withServer(variables));

/** Ends a restore as the page does. */
async function proveLogins(): Promise<void> {
  for (const block of LOGIN_PROOFS) await onTerminal(block)();
  expect(await shell('cat journal; rm journal')).toContain('Backed up and verified');
}

const drilled = [PREPARATION_SECTION];

/** The text from a heading to the next one. */
const textUnder = ({ page, section }: Example): string =>
  readPage(page)
    .split(/^#+ /m)
    .find((text) => text.startsWith(`${section}\n`)) ?? '';

/**
 * Declares the test of some sections. It gets a function for each of their blocks, in order, and fails unless it calls
 * all. The first run of each block has to print what the page shows. A section that restores has to end with both
 * logins.
 */
function drill(titles: readonly string[], outcome: string, play: (...blocks: RunBlock[]) => Promise<void>): void {
  drilled.push(...titles);
  const examples = titles.flatMap((title) => OUTAGE_EXAMPLES.filter(({ section }) => section === title));
  const restores = examples.filter(({ script }) => /backup-executor restore (?!.*--dry-run)/.test(script));
  const provesLogins = restores.length > 0 || titles.includes(LOGINS_SECTION);
  test(`${provesLogins ? 'LOGIN-1: ' : ''}${titles[0]}: ${outcome}`, async () => {
    const left = new Set(examples);
    const tracked =
      (example: Example): RunBlock =>
      async (variables) => {
        const run = onTerminal(example.script)(variables);
        if (left.delete(example))
          expect(linesNotPrinted(example, stripVTControlCharacters(await run.catch(String)))).toEqual([]);
        return run;
      };
    await play(...examples.map(tracked));
    expect([...left]).toEqual([]);
    for (const example of restores) expect(textUnder(example)).toContain('#prove-both-logins)');
    if (restores.length > 0) await proveLogins();
  });
}

const write = (path: string, text: string): Promise<void> => page().write(path, text);

/** Gives the service a new token, as docs/servers/set-up.md does, and returns it. */
async function newServiceToken(period: string): Promise<string> {
  const token = await bao.shell(`bao token create -orphan -policy=backup -period=${period} -field=token`);
  await page().setServiceToken(token);
  return token;
}

/** Writes a configuration file for a bucket of MinIO. */
function configure(path: string, name: string): Promise<void> {
  const store = { endpoint: STORE_ENDPOINT, bucket: name, 'use-path-style': true };
  const cluster = {
    address: bao.address,
    cluster: 'production',
    origin: 'production-1',
    'health-silence': '30s',
  };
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
  for (const { key } of await Array.fromAsync(store.list('', neverAborted))) await store.delete(key, neverAborted);
}

beforeAll(async () => {
  await page().forwardStore(minio());
  await write('/etc/openbao/seal.key', SEAL_KEY);
  const sealKeyId = (await machine().run(['sha256sum', '/etc/openbao/seal.key'])).output.slice(0, 8);
  bao = await OwnServer.start(machine(), folder().address, { port: 8200, seal: sealWith(sealKeyId) });
  await bao.shell('bao secrets disable secret; bao secrets enable -path=secret kv-v2');
  await until('the engine serves', () => bao.shell('bao read secret/config'));
  await shell(`cp ${bao.file} /etc/openbao/openbao.hcl`);
  await bao.shell(`echo '${SNAPSHOT_POLICY}' | bao policy write backup -`);
  await newServiceToken('168h');
});

beforeEach(async () => {
  bucket = await minio().newProtectedBucket('versions');
  await configure('/etc/backup-executor.yaml', bucket);
  await put('secret/app/db', 'good');
});

drill(['A secret is deleted'], 'it comes back from an older backup, and nothing else changes', async (recover) => {
  await backUp();
  await bao.shell('bao kv metadata delete secret/app/db');
  await put('secret/app/other', 'newer');
  await backUp();
  expect(await recover()).toMatch(/does not have this secret[^]*Type yes[^]*version \d+ is back as version 1/);
  expect([await get('secret/app/db'), await get('secret/app/other')]).toEqual(['good', 'newer']);
});

drill(['A secrets engine is disabled'], 'the engine is enabled again, with its secrets', async (recover) => {
  await put('secret/mail/smtp', 'also-good');
  await backUp();
  await bao.shell('bao secrets disable secret');
  expect(await recover()).toMatch(/is gone, to be enabled[^]*--only=secret\/[^]*3 of 3 secrets written[^]*new UUID/);
  expect([await get('secret/app/db'), await get('secret/mail/smtp')]).toEqual(['good', 'also-good']);
});

drill(
  ['Restore on servers', 'With a dry run', 'Undo a restore'],
  'a restore takes it back, and can be undone',
  async (list, restore, dryRun, undo) => {
    await backUp();
    const time = new Date().toISOString();
    await put('secret/app/db', 'bad');
    await backUp();
    await put('secret/app/db', 'in-no-backup');

    expect(await list()).toContain('latest');
    expect(await dryRun({ time })).toContain('secret/app/db');
    expect(await get('secret/app/db')).toBe('in-no-backup');

    const screen = await restore({ time });
    expect(await get('secret/app/db')).toBe('good');
    await undo({ backup: /to undo:\s+backup-executor restore (\S+)/.exec(screen)?.[1] ?? '' });
    expect(await get('secret/app/db')).toBe('in-no-backup');
  },
);

drill(['Restore from a script'], 'the current data is backed up, and then replaced', async (restore) => {
  await backUp();
  const time = new Date().toISOString();
  await put('secret/app/db', 'bad');
  expect(await restore({ time })).toMatch(/the current data is in \S+-pre-restore-/);
  expect(await get('secret/app/db')).toBe('good');
});

drill(
  ['`latest` is refused'],
  'the comparison names the secret in which the candidates differ',
  async (showCandidates, compare) => {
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
    await expect(showCandidates()).rejects.toThrow('ended with 2');
    expect(await compare({ backup: restored ?? '', other })).toContain('~ secret/app/db');
    expect(await get('secret/app/db')).toBe('good');
  },
);

drill(['Retention is held on servers'], 'accepting the newest backup ends the hold for good', async (list, accept) => {
  await bao.shell('bao secrets enable -path=old kv');
  for (const name of ['a', 'b', 'c']) await put(`old/${name}`, 'obsolete');
  await backUp();
  await bao.shell('bao secrets disable old');
  const { key: backup, held } = await backUp();
  expect(held).toMatchObject({ reason: 'EntriesLost' });
  expect(await list()).toContain(backup);
  await accept({ backup });
  expect((await backUp()).held).toBeUndefined();
});

drill(['Backups have stopped'], 'the commands fail until the cause is fixed, and then back up', async (retry) => {
  await configure('/etc/backup-executor.yaml', 'mistyped');
  await expect(retry()).rejects.toThrow(/ended with 23[^]*FAILED.*store: write: s3:\/\/mistyped/);
  await configure('/etc/backup-executor.yaml', bucket);
  await retry();
  await shell('backup-executor recover secret/app/db --seal-file=/etc/openbao/openbao.hcl --file=found.json');
  expect(JSON.parse(await shell('cat found.json'))).toEqual({ value: 'good' });
});

drill(['The bucket is emptied'], 'the data comes back from its versions', async (restore) => {
  await backUp();
  const time = new Date().toISOString();
  await put('secret/app/db', 'bad');
  await emptyBucket();
  await restore({ time });
  expect(await get('secret/app/db')).toBe('good');
});

drill(['The store is gone'], 'the data comes back from the copy', async (restore) => {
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
  await configure('/etc/backup-executor.yaml', await minio().newProtectedBucket('versions'));
});

drill(
  [LOGINS_SECTION, 'Replace the token for backups'],
  'a token for backups that is expired or missing in the restored data is found, and replaced',
  async (asAdministrator, runService, replaceToken) => {
    const period = 20;
    const token = await newServiceToken(`${period}s`);
    const expired = Date.now() + (period + 1) * 1_000;
    const { key } = await backUp();
    await until('the backup is older than the period', async () => {
      await bao.shell('bao token renew', token);
      return Date.now() > expired;
    });
    await runService();

    const restoreAndRepair = async (): Promise<void> => {
      const printed = await shell(`backup-executor restore ${key}`);
      expect(printed).toContain('The token that restored is still valid');
      expect(printed).toContain(LOGIN_PROOFS[1]?.trim());
      await asAdministrator();
      await backUp();
      await expect(runService()).rejects.toThrow('ended with 1');
      expect(await shell('cat journal')).toMatch(/login-refused.*A restore causes this.*bao token create/s);
      await replaceToken();
      await proveLogins();
    };
    await restoreAndRepair();
    // The new token is newer than the backup, and so missing from it.
    await restoreAndRepair();
  },
);

test('each section with commands has a drill', () => {
  expect(new Set(OUTAGE_EXAMPLES.map(({ section }) => section))).toEqual(new Set(drilled));
});

// The last one, since it ends the server of the others.
drill(
  ['All servers are lost', 'The backups are from the operator'],
  'bucket and seal key bring secrets and logins to a new server, whose backups continue',
  async (list, restore, extractKey) => {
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

    bao = Object.assign(fresh, { token: bao.token });
    await configure('/etc/backup-executor.yaml', bucket);
    await proveLogins();
    expect((await backUp()).held).toBeUndefined();
  },
);
