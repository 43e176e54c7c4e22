/** Types docs/servers/from-vault.md from its first block to its last, with a real Vault and a real OpenBao. */
import { stripVTControlCharacters } from 'node:util';
import { beforeAll, expect, test } from '@jest/globals';
import { codeBlocksIn, examplesFor, examplesIn, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { shellWord } from '../../src/base/shell.ts';
import { PageMachine, type Values } from '../executor/page-machine.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const PAGE = 'docs/servers/from-vault.md';
const CONFIG = '/etc/backup-executor.yaml';
const COPY_CONFIG = '/etc/backup-executor/offsite.yaml';
/** The block that loads the settings of the nightly backup, to which the page links. */
const SETTINGS = examplesIn('docs/servers/set-up.md').find(({ section }) => section === 'Back up')?.script ?? 'false';
const PLAINTEXT = btoa('a card number');

const examples = examplesFor(import.meta.filename);
const folder = shared(() => Folder.start());
const machine = shared(() => PageMachine.start(folder().address, 'bao', 'vault'));

/** Both end with the machine. */
let vault: OwnServer;
let bao: OwnServer;
/** What Vault's transit engine has made of {@link PLAINTEXT}. */
let ciphertext: string;
/** The ID of the last backup of Vault. */
let last: string;

/** Runs a script on a terminal in the page's shell, answers its prompts, and expects its exit code. */
async function onScreen(script: string, exitCode = 0, env: Values = {}): Promise<string> {
  const replies = {
    ...Object.fromEntries(vault.keys.map((key, at) => [`Unseal key ${at + 1} of`, key])),
    'Type "restore"': 'restore',
    'Password (will be hidden)': 'pw',
  };
  const command = `bash -ec ${shellWord(`${SETTINGS}${script}`)} && :; echo "exit code $?"`;
  const screen = stripVTControlCharacters(await machine().onTerminal(command, env, replies)).trimEnd();
  expect(screen).toMatch(new RegExp(`exit code ${exitCode}$`));
  return screen;
}

/** Types the next block of a section, and compares its output with the page. */
async function type(section: string, exitCode = 0, env: Values = {}): Promise<string> {
  const example = examples.take(PAGE, section);
  const screen = await onScreen(example.script, exitCode, env);
  expect({ screen, missing: linesNotPrinted(example, screen) }).toEqual({ screen, missing: [] });
  return screen;
}

/** Runs a service as its timer would, and returns its output. */
const runService = (name = 'backup-executor'): Promise<string> =>
  onScreen(`trap 'cat /var/tmp/journal' EXIT; systemctl start ${name}.service`);

/** Changes the servers in the configuration of backups. */
const setAddress = ({ address }: OwnServer): Promise<string> =>
  vault.shell(`sed -i 's|^address:.*|address: ${address}|' ${CONFIG}`);

const idIn = (screen: string): string => /^ +id +(\w+)/m.exec(screen)?.[1] ?? '';

beforeAll(async () => {
  const options = { port: 8200, program: 'vault', id: 'vault-0', shares: [2, 3] } as const;
  vault = await OwnServer.start(machine().container, folder().address, options);
  await vault.shell(`ln -s /openbao/* /usr/local/bin; mkdir /var/backups/first /var/backups/second
    vault kv put secret/app/db password=first
    vault secrets enable transit; vault write -force transit/keys/cards
    vault secrets enable consul; vault write consul/roles/web consul_policies=web
    vault audit enable file file_path=/var/tmp/audit.log
    echo 'path "secret/*" { capabilities = ["read", "update"] }
      path "transit/decrypt/cards" { capabilities = ["update"] }' | vault policy write app -
    vault auth enable userpass; vault write auth/userpass/users/anna password=pw token_policies=app
    echo 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }' | vault policy write backup -`);
  ciphertext = await vault.shell(`vault write -field=ciphertext transit/encrypt/cards plaintext=${PLAINTEXT}`);
  await machine().setServiceToken(
    await vault.shell('vault token create -orphan -policy=backup -period=168h -field=token'),
  );
  // With this limit, the first backups of OpenBao would displace all of Vault's.
  const common = 'provider: file\ncluster: production\norigin: production-1\nmax-count: 1\n';
  await machine().write(
    CONFIG,
    `address: ${vault.address}\nbucket: /var/backups/first\nhealth-silence: 30s\n${common}`,
  );
  await machine().write(COPY_CONFIG, `bucket: /var/backups/second\n${common}`);
});

test('the rehearsal names an engine that OpenBao lacks, whose removal is accepted once', async () => {
  await type('See what would differ', 46);

  await vault.shell('vault secrets disable consul');
  const alarm = await onScreen('backup-executor backup');
  const [, name = ''] = /accepted-backup: (\S+)/.exec(alarm) ?? [];
  expect(await onScreen(`backup-executor backup --accepted-backup=${name}`)).not.toContain('held');
});

test('the last backup of Vault restores into a new OpenBao, which opens with the unseal keys of Vault', async () => {
  await vault.shell('vault kv put secret/app/db password=last-in-vault');
  last = idIn(await type('Stop Vault'));
  const [pin = ''] = codeBlocksIn(PAGE, 'yaml');
  await vault.shell(`echo ${shellWord(pin.replace('…', last))} | tee -a ${CONFIG} ${COPY_CONFIG}`);
  await vault[Symbol.asyncDispose]();

  bao = await OwnServer.startEmpty(machine().container, folder().address, { port: 8300, id: 'openbao-0' });
  await type('Restore into OpenBao', 0, { server: bao.address });
  const inSecondTerminal = async (): Promise<void> => {
    await until('the backup is sent', () => bao.shell("grep 'waiting for' /var/tmp/screen"));
    await bao.restart();
    await bao.enter('bao operator unseal', vault.keys);
  };
  await Promise.all([type('Restore into OpenBao', 0, { server: bao.address }), inSecondTerminal()]);
});

test("a user of Vault logs in, reads the last write, and decrypts what Vault's key has encrypted", async () => {
  expect(await type('Restore into OpenBao', 0, { server: bao.address, user: 'anna' })).toContain('last-in-vault');
  const token = await bao.shell('bao write -field=token auth/userpass/login/anna password=pw');
  const decrypt = `bao write -field=plaintext transit/decrypt/cards ciphertext=${ciphertext}`;
  expect(await bao.shell(decrypt, token)).toBe(PLAINTEXT);
  await bao.shell('bao kv put secret/app/db password=only-in-openbao', token);
});

test('the nightly backup and copy go on without an alarm, and keep the last backup of Vault', async () => {
  await setAddress(bao);
  expect(await type('Back up OpenBao')).not.toContain('warning');
  const runs = [await bao.shell('cat /var/tmp/journal'), await runService(), await runService('backup-executor-copy')];
  expect(runs.join()).toContain('old backups deleted');
  expect(runs.join()).not.toMatch(/warning|held/);
  for (const file of [CONFIG, COPY_CONFIG]) {
    const listed = await onScreen(`backup-executor list --config=${file}`);
    expect(listed).toMatch(new RegExp(`^${last} .*pinned`, 'm'));
  }
});

test('the old Vault starts with its data, and refuses a backup of OpenBao', async () => {
  await bao[Symbol.asyncDispose]();
  await vault.upgrade('vault');
  await setAddress(vault);
  const read = (): Promise<string> => vault.shell('vault kv get -field=password secret/app/db');
  expect(await until('Vault is active', read)).toBe('last-in-vault');

  const refusal = await onScreen(`BAO_TOKEN=${vault.token} backup-executor restore latest --force`, 41);

  expect(refusal).toMatch(/was made by OpenBao[^]*runs\s+Vault/);
  expect(await read()).toBe('last-in-vault');
  expect(await runService()).toContain('Retention is held');
});

test('with an auto-unseal, the same restore needs the same stanza and no keys', async () => {
  const { address, token } = vault;
  const seal = `seal "transit" {
    address = "${address}", token = "${token}", key_name = "cards", mount_path = "transit/" }`;
  const { container } = machine();
  const path = folder().address;
  const source = await OwnServer.start(container, path, { port: 8400, program: 'vault', seal });
  await source.shell('vault kv put secret/app/db password=auto-unsealed');
  await source.shell(`sed -i '/^pin:/d; s/^cluster:.*/cluster: auto-unseal/' ${CONFIG}`);
  await onScreen(`BAO_TOKEN=${source.token} backup-executor backup --address=${source.address}`);
  const target = await OwnServer.startEmpty(container, path, { port: 8500, id: 'openbao-0', seal });
  const [init = '', restore = ''] = examplesIn(PAGE)
    .filter(({ section }) => section === 'Restore into OpenBao')
    .map(({ script }) => script);
  const withoutUnsealing = init.replaceAll(/ -key-\S+| &&[^]*/g, '');

  await onScreen(`${withoutUnsealing}\n${restore}`, 0, { server: target.address });
  await target.restart();

  const read = (): Promise<string> => target.shell('bao kv get -field=password secret/app/db', source.token);
  expect(await until('OpenBao is active', read)).toBe('auto-unsealed');
});

test('all examples are typed', () => {
  expect(examples.left()).toEqual([]);
});
