import { readFile, writeFile } from 'node:fs/promises';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { examplesFor, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import type { ReportedResult } from '../../src/api/report.ts';
import { Storage } from '../../src/reader/testing/storage.ts';
import { EXECUTOR } from '../bundles.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorContainer } from './executor-container.ts';
import { OwnServer, type OwnServerOptions } from './own-servers.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));

const start = (options: OwnServerOptions) => OwnServer.start(machine(), folder().address, options);
const storeOf = ({ address }: OwnServer) => [
  '--provider=file',
  `--bucket=${folder().address}`,
  `--cluster=at-${new URL(address).port}`,
];
const keyOption = (name: string, digit: string): string =>
  `${name}_key_id = "k${digit}", ${name}_key = "${digit.repeat(64)}"`;
const staticSeal = (current: string, previous?: string): string =>
  `seal "static" { ${keyOption('current', current)}${previous ? `, ${keyOption('previous', previous)}` : ''} }`;
const readSecret = (server: OwnServer) =>
  until('the secret is read', () => server.shell('bao read -field=value secret/db'));

async function fileWith(name: string, content: string | Buffer): Promise<string> {
  const path = `${folder().address}/${name}`;
  await writeFile(path, content);
  return path;
}

/** Backs up the secret `old`, and then changes it to `new`. */
async function backUp(server: OwnServer): Promise<void> {
  await server.shell('bao write secret/db value=old');
  expect(await server.execute('backup', ...storeOf(server))).toMatchObject({ exitCode: 0 });
  await server.shell('bao write secret/db value=new');
}

async function dryRun(server: OwnServer): Promise<ReportedResult> {
  const { output } = await server.execute('restore', ...storeOf(server), '--dry-run', '--output=json');
  return JSON.parse(output.slice(output.indexOf('{'), output.lastIndexOf('}') + 1)) as ReportedResult;
}

/** Makes new unseal or recovery keys, as many as before, and returns two of the three. */
async function rekey(server: OwnServer, command: string, keys: readonly string[]): Promise<string[]> {
  const begun = await server.shell(`${command} -format=json -init -key-shares=3 -key-threshold=2 2>/dev/null`);
  const nonce = /"nonce": "(.*?)"/.exec(begun)?.[1] ?? '';
  let printed = '';
  for (const key of keys) printed = await server.shell(`${command} -nonce=${nonce} ${key}`);
  return keysIn(printed);
}

const keysIn = (printed: string): string[] =>
  [...printed.matchAll(/^Key \d: (.*)$/gm)].map(([, key = '']) => key).slice(0, 2);

/** Whether these keys unseal a server after a restart. */
async function unsealsWith(server: OwnServer, keys: readonly string[]): Promise<boolean> {
  await server.restart();
  return server.enter('bao operator unseal', keys).then(
    () => true,
    () => false,
  );
}

/** The commands at the end of the step that has this text. */
function commandAfter(text: string, output: string): string {
  const [, command] = new RegExp(`${text}.*?: (.*)$`, 'm').exec(output) ?? [];
  if (command === undefined) throw new Error(`no step has "${text}": ${output}`);
  return command;
}

/** Follows the two commands of a rekey, and returns two of the three new keys. */
async function rekeyAsPrinted(server: OwnServer, step: string, keys: readonly string[]): Promise<string[]> {
  const [, begin = '', give = ''] = /^run (.*), and then once for each key: (.*)$/.exec(step) ?? [];
  const begun = await server.shell(begin.replace('SHARES', '3').replace('THRESHOLD', '2'));
  // In place of a prompt, which needs no nonce.
  const nonce = /Nonce +(\S+)/.exec(begun)?.[1] ?? '';
  let printed = '';
  for (const key of keys) printed = await server.shell(`${give} -nonce=${nonce} ${key}`);
  return keysIn(printed);
}

describe.each<[ServerProgram, string, number]>([
  ['bao', 'bao operator rotate-keys', 8200],
  ['vault', 'vault operator rekey', 8300],
])('%s', (program, rekeyCommand, port) => {
  describe('with a Shamir seal, and a backup from before a rekey', () => {
    let server: OwnServer;
    let current: string[];
    const restore = (...flags: string[]) => server.execute('restore', ...storeOf(server), ...flags);
    const keysFlag = async (keys: readonly string[]) =>
      `--unseal-keys-file=${await fileWith(`keys-${port}`, keys.join('\n'))}`;

    beforeAll(async () => {
      server = await start({ port, program, shares: [2, 3] });
      await backUp(server);
      expect(await dryRun(server)).toMatchObject({ keys: { changes: [] }, keysTried: false, steps: [] });
      current = await rekey(server, rekeyCommand, server.keys);
    });

    test('RST-2: even a dry run is refused without --force', async () => {
      expect(await restore('--dry-run')).toMatchObject({
        exitCode: 41,
        output: expect.stringMatching(/other unseal keys than the servers\n.*--force/),
      });
    });

    test('RST-3: nothing is sent if the keys are the current ones, or too few', async () => {
      expect(await restore('--force', await keysFlag(current))).toMatchObject({
        exitCode: 41,
        output: expect.stringContaining('nothing was restored: the unseal keys do not open the backup'),
      });
      expect(await restore('--force', await keysFlag(server.keys.slice(1)))).toMatchObject({
        exitCode: 2,
        output: expect.stringContaining('the backup needs 2 unseal keys, but got only 1'),
      });
      expect(await unsealsWith(server, current)).toBe(true);
      expect(await readSecret(server)).toBe('new');
    });

    test('RST-3: --force asks for the keys on a terminal', async () => {
      const command = [pinnedNode(), EXECUTOR, 'restore', ...storeOf(server), '--force --dry-run'].join(' ');
      const typing = (keys: readonly string[]) =>
        server.shell(
          `: >/tmp/typed; (until grep -q hidden /tmp/typed; do sleep 0.1; done; printf '%s\\r' ${keys.join(' ')}; ` +
            `until grep -q 'Script done' /tmp/typed; do sleep 0.1; done) | script -qfc '${command}; ` +
            "echo Script done' /tmp/typed",
        );
      expect(await typing(server.keys)).toContain('The unseal keys that you gave open the backup.');
      expect(await typing(current)).toContain('nothing was restored');
    });

    test('RST-2: a login that may not read a snapshot gets the keys that may change', async () => {
      const token = await server.shell(
        'echo \'path "sys/storage/raft/snapshot-force" { capabilities = ["update"] }\' | bao policy ' +
          'write restore - >/dev/null; ' +
          'bao token create -policy=restore -field=token',
      );
      const { exitCode, output } = await machine().execute(['restore', ...storeOf(server), '--force', '--dry-run'], {
        BAO_ADDR: server.address,
        BAO_TOKEN: token,
      });
      expect(exitCode).toBe(0);
      expect(output).toMatch(/^Keys +If they were changed since, the unseal keys of the backup \(2 of 3\)/m);
      expect(output).toContain('The live keys were not compared: the login may not read a snapshot.');
    });

    test.each(['with', 'without'])(
      'RST-2: a restore %s the old keys says that they apply again, and only they unseal after the printed restart',
      async (how) => {
        await server.shell('bao write secret/db value=new');
        const { exitCode, output } = await restore('--force', ...(how === 'with' ? [await keysFlag(server.keys)] : []));
        expect(exitCode).toBe(0);
        expect(output).toContain(how === 'with' ? 'that you gave open the backup' : 'warning: No keys were tried');
        const result = output.slice(output.indexOf('Restored:'));
        expect(result).toContain('The unseal keys of the backup (2 of 3) come back');
        expect(result).toMatch(/1\. Restart each server.*\n.*2\. On each server, enter the unseal keys of the backup/);
        expect(result).not.toContain('--unseal-keys-file');
        expect(result.includes('undo the restore before any server restarts')).toBe(how === 'without');
        expect(await unsealsWith(server, current)).toBe(false);
        expect(await unsealsWith(server, server.keys)).toBe(true);
        expect(await readSecret(server)).toBe('old');
        current = await rekeyAsPrinted(server, commandAfter('If they were retired', result), server.keys);
        expect(await unsealsWith(server, current)).toBe(true);
        await readSecret(server);
      },
    );
  });

  test('RST-2: recovery keys, the root key and the encryption key are named without --force, and the printed commands rotate them', async () => {
    await using server = await start({
      port: port + 10,
      program,
      shares: [2, 3],
      seal: program === 'bao' ? staticSeal('1') : await transitSeal(program),
    });
    await backUp(server);
    const changes = async () => (await dryRun(server)).keys?.changes;
    await server.restart();
    await readSecret(server);
    expect(await changes()).toEqual([]);
    const current = await rekey(server, `${rekeyCommand} -target=recovery`, server.keys);
    expect(await changes()).toEqual([{ key: 'RecoveryKeys', isCertain: true, shares: '2/3' }]);
    await server.shell(`${program} operator rotate`);
    await (program === 'bao' ? server.shell('bao write -f sys/rotate/root') : rekeyRoot(server, current));
    expect(await changes()).toMatchObject(
      ['RecoveryKeys', 'RootKey', 'EncryptionKey'].map((key) => ({ key, isCertain: true })),
    );

    const { exitCode, output } = await server.execute('restore', ...storeOf(server));
    expect(exitCode).toBe(0);
    expect(output).toMatch(/Restored:[^]*The recovery keys of the backup \(2 of 3\) come back/);
    const retired = await rekeyAsPrinted(server, commandAfter('If they were retired', output), server.keys);
    expect(retired).toHaveLength(2);
    const rotateRoot = commandAfter('If the root key was rotated after a leak', output);
    await (program === 'bao' ? server.shell(rotateRoot) : rekeyAsPrinted(server, rotateRoot, retired));
    await server.shell(commandAfter('If the encryption key was rotated after a leak', output));
    expect(await server.execute('restore', ...storeOf(server), '--dry-run')).toMatchObject({
      output: expect.stringMatching(/recovery keys[^]*root key and the encryption key of the backup come back/),
    });
  });
});

test('a restore of a backup from before a rekey prints the plan that the manual shows', async () => {
  await using server = await start({ port: 8700, shares: [2, 3] });
  await backUp(server);
  await rekey(server, 'bao operator rotate-keys', server.keys);
  await fileWith('old-keys.txt', server.keys.join('\n'));
  const examples = examplesFor(import.meta.filename);
  const example = examples.take('docs/reference/keys-after-a-restore.md', 'Try the keys first');
  const store = 'BACKUP_PROVIDER=file BACKUP_BUCKET=$PWD BACKUP_CLUSTER=at-8700';
  const script = example.script.replace('backup-executor', `${store} ${pinnedNode()} ${EXECUTOR}`);
  const output = await server.shell(`cd ${folder().address}; ${script}`);
  expect(linesNotPrinted(example, output.replaceAll('at-8700', 'bao'))).toEqual([]);
  expect(examples.left()).toEqual([]);
});

test('RST-2: a backup from before a migration between two transit keys comes back by the printed steps', async () => {
  const earlier = await transitSeal('earlier');
  const later = await transitSeal('later');
  await using server = await start({ port: 8410, seal: earlier });
  const migrate = async (): Promise<void> => {
    await server.restart(`${later}\n${earlier.replace('}', ', disabled = "true" }')}`);
    await server.enter('bao operator unseal -migrate', server.keys);
    await readSecret(server);
    await server.restart(later);
  };
  await backUp(server);
  await migrate();
  expect(await readSecret(server)).toBe('new');

  expect(await server.execute('restore', ...storeOf(server))).toMatchObject({
    exitCode: 41,
    output: expect.stringContaining('If the servers were migrated from that seal, add --force'),
  });
  const { exitCode, output } = await server.execute('restore', ...storeOf(server), '--force');
  expect(exitCode).toBe(0);
  expect(output).toMatch(
    /Restored:[^]*need the seal key of the backup.*may not be theirs[^]*1\. Restart[^]*If a server stays sealed, add the stanza/,
  );
  await server.restart(later);
  expect(await server.shell('bao status || true')).toMatch(/Sealed +true/);
  await migrate();
  expect(await readSecret(server)).toBe('old');
});

test('RST-3: a configured seal stops a restore only if it was asked, and then the error names its line', async () => {
  const seal = await transitSeal('configured');
  const server = await start({ port: 8450, seal });
  await backUp(server);
  const restoreWith = async (stanza: string) => {
    const config = await fileWith('rehearsals.yaml', `seal-file: ${await fileWith('rehearsals.hcl', stanza)}`);
    return server.execute('restore', ...storeOf(server), `--config=${config}`);
  };
  expect(await restoreWith(await transitSeal('unrelated'))).toMatchObject({
    exitCode: 41,
    output: expect.stringMatching(/without this test, remove seal-file in .*rehearsals\.yaml/),
  });
  expect(await readSecret(server)).toBe('new');

  const other = await (keeper as Promise<OwnServer>);
  await other.shell(`echo 'path "configured/encrypt/*" { capabilities = ["update"] }' | bao policy write encrypt -`);
  const onlyEncrypts = await other.shell('bao token create -policy=encrypt -field=token');
  for (const unusable of [
    seal.replace(other.token, 'revoked'),
    seal.replace(other.token, onlyEncrypts.trim()),
    seal.replace(other.address, 'http://127.0.0.1:8459'),
  ]) {
    await until('the secret is changed', () => server.shell('bao write secret/db value=new'));
    expect(await restoreWith(unusable)).toMatchObject({
      exitCode: 0,
      output: expect.stringContaining('warning: No keys were tried: the transit seal'),
    });
    expect(await readSecret(server)).toBe('old');
  }
});

test.each([
  ['static', staticSeal('1'), 8460],
  ['Shamir', '', 8470],
])(
  'RST-3: with the keys of a %s seal, each command refuses a snapshot whose checksums were computed again',
  async (_type, seal, port) => {
    const server = await start({ port, seal });
    const file = `${folder().address}/${port}.snap`;
    await server.shell(
      `bao write secret/db value=old; cd $(mktemp -d); bao operator raft snapshot save saved; tar -xzf saved
     printf changed | dd of=state.bin bs=1 seek=$(($(wc -c <state.bin) - 7)) conv=notrunc
     sha256sum meta.json state.bin >SHA256SUMS; tar -czf ${file} meta.json state.bin SHA256SUMS SHA256SUMS.sealed
     bao write secret/db value=new`,
    );
    expect((await server.execute('verify', file)).exitCode).toBe(0);
    const keys = seal
      ? `--seal-file=${server.file}`
      : `--unseal-keys-file=${await fileWith('signed', server.keys.join('\n'))}`;
    for (const args of [['rehearse'], ['browse', '--sandbox'], ['restore', '--dry-run'], ['restore', '--force']]) {
      expect([args, await server.execute(...args, `--backup=${file}`, keys)]).toMatchObject([
        args,
        { exitCode: 17, output: expect.stringContaining('not those that the seal has signed') },
      ]);
    }
    expect(await readSecret(server)).toBe('new');
  },
);

let keeper: Promise<OwnServer> | undefined;

/** A seal with a new key. Its server ends with the machine. */
async function transitSeal(key: string): Promise<string> {
  const server = await (keeper ??= start({ port: 8400 }));
  await server.shell(`bao secrets enable -path=${key} transit; bao write -f ${key}/keys/seal`);
  return (
    `seal "transit" { address = "${server.address}", token = "${server.token}", key_name = "seal", ` +
    `mount_path = "${key}/" }`
  );
}

/** Under an automatic seal, a rekey of Vault replaces only the root key. */
async function rekeyRoot(server: OwnServer, recoveryKeys: readonly string[]): Promise<void> {
  expect(await rekey(server, 'vault operator rekey', recoveryKeys)).toEqual([]);
}

describe('a static seal without recovery keys, as self-initialization leaves it', () => {
  let server: OwnServer;
  beforeAll(async () => {
    const request =
      'operation = "update", path = "auth/token/create-orphan", data = { id = "admin", policies = ["root"] }';
    const seal = `${staticSeal('1')}\ninitialize "login" { request "token" { ${request} } }`;
    server = await OwnServer.startEmpty(machine(), folder().address, { port: 8500, seal });
    server.token = 'admin';
    await until('the server is active', () => server.shell('bao write sys/mounts/secret type=kv'));
    await backUp(server);
  });

  test('RST-3: nothing is sent if the seal file has another key, and keys that are meant for rehearsals block no restore', async () => {
    const restore = (...flags: string[]) => server.execute('restore', ...storeOf(server), '--force', ...flags);
    expect(await restore(`--seal-file=${await fileWith('other.hcl', staticSeal('2'))}`)).toMatchObject({
      exitCode: 41,
      output: expect.stringMatching(/nothing was restored: no seal key in --seal-file decrypts.*\n.*seal key k1/),
    });
    expect(await readSecret(server)).toBe('new');
    expect((await restore(`--seal-file=${server.file}`, '--dry-run')).output).toContain(
      'The seal that you gave opens the backup.',
    );
    const config = `--config=${await fileWith('config.yaml', 'seal-file: /missing.hcl')}`;
    expect(await restore(config, '--dry-run')).toMatchObject({
      exitCode: 0,
      output: expect.stringMatching(/No keys were tried: seal-file in .*missing\.hcl/),
    });
    const withSeal = async (stanza: string) =>
      `--config=${await fileWith('config.yaml', `seal-file: ${await fileWith('configured.hcl', stanza)}`)}`;
    const unreadable = 'seal "static" { current_key_id = "k1", current_key = "file:///missing.key" }';
    expect(await restore(await withSeal(unreadable), '--dry-run')).toMatchObject({ exitCode: 0 });
    expect(await restore(await withSeal(staticSeal('2')))).toMatchObject({
      exitCode: 41,
      output: expect.stringMatching(/remove seal-file in .*config\.yaml/),
    });
  });

  test('REH-10: a rehearsal fails if it gets keys and the backup stays sealed', async () => {
    const keys = `--unseal-keys-file=${await fileWith('recovery-keys', 'ab'.repeat(32))}`;
    expect(await server.execute('rehearse', ...storeOf(server), keys)).toMatchObject({
      exitCode: 44,
      output: expect.stringMatching(/the keys in --unseal-keys-file do not open it\n.*--seal-file/),
    });
  });

  test('the advised call moves the root key under a new seal key, which restarts do not', async () => {
    await server.restart(staticSeal('2', '1'));
    await readSecret(server);
    const { output } = await server.execute('backup', ...storeOf(server));
    await server.shell(commandAfter('To store a new root key', output));
    expect((await server.execute('backup', ...storeOf(server))).output).not.toContain('root key');
    await server.restart(staticSeal('2'));
    expect(await readSecret(server)).toBe('new');
  });
});

test('the seal of an old Vault is named for OpenBao, and goes into Vault by the printed steps', async () => {
  await using vault = await start({ port: 8600, program: 'vault' });
  const saved = `${folder().address}/vault.snap`;
  await vault.shell(`bao write secret/db value=old; bao operator raft snapshot save ${saved}`);
  // Vault before 1.3 split the root key itself, and stored none.
  const storage = await Storage.open([await readFile(saved)], Buffer.from(vault.keys[0] ?? '', 'hex'));
  for (const name of ['core/hsm/barrier-unseal-keys', 'core/shamir-kek']) storage.entries.delete(name);
  const config = { type: 'shamir', secret_shares: 1, secret_threshold: 1, stored_shares: 0 };
  storage.entries.set('core/seal-config', Buffer.from(JSON.stringify(config)));
  const file = await fileWith('old.snap', storage.snapshot());
  const key = storage.rootKey.toString('hex');
  const keys = `--unseal-keys-file=${await fileWith('old-keys', key)}`;

  await using openbao = await start({ port: 8610 });
  const named = expect.stringContaining('has the Shamir seal of Vault before 1.3');
  expect(await openbao.execute('restore', file, '--force')).toMatchObject({ exitCode: 41, output: named });
  expect(await openbao.execute('rehearse', file, keys, '--server-binary=/openbao/bao')).toMatchObject({
    exitCode: 44,
    output: named,
  });

  await using target = await start({ port: 8620, program: 'vault' });
  const { output } = await target.execute('restore', file, '--force', '--wait=12s', keys);
  expect(output).toMatch(/that you gave open the backup[^]*1\. Restart each server/);
  expect(await unsealsWith(target, [key])).toBe(true);
  target.token = vault.token;
  expect(await readSecret(target)).toBe('old');
});
