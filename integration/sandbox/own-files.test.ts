import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeAll, expect, test } from '@jest/globals';
import { consulSnapshot } from '../../src/archive/testing/consul.ts';
import { parseConfiguration } from '../../src/base/hcl.ts';
import { SPELLINGS } from '../../src/base/testing/spellings.ts';
import { formatSealKeyFile } from '../../src/seal-keys/key-file.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorContainer } from './executor-container.ts';

// Both servers run as on a machine of their users: on Debian 12, from their own HCL files. The OpenBao is also Vault's
// transit seal.
const folder = shared(() => Folder.start());
const debian = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
const at = (...names: string[]): string => join(folder().address, ...names);

const PATH = '/openbao:/usr/bin';
const PORTS = { bao: 8200, vault: 8300 };
const addressOf = (program: ServerProgram): string => `http://127.0.0.1:${PORTS[program]}`;
const tokens = { bao: '', vault: '' };
/** As OpenShift assigns it: without an entry in /etc/passwd, and with group 0. */
const ASSIGNED_USER = '1000730000:0';
const PREVIOUS_KEY = { OLD_KEY: '7'.repeat(64) };

/** Each spelling as an attribute of its own. The server reports those of a listener as it has read them. */
const ATTRIBUTES = SPELLINGS.map(([, text], index) => text.replace(/\bv\b/g, `v${index}`)).join('\n');

const configuration = (program: ServerProgram, seals: string): string => `# Managed by hand.
disable_mlock = true
api_addr      = "${addressOf(program)}"
cluster_addr  = "http://127.0.0.1:${PORTS[program] + 1}"
storage "raft" {
  path = "/var/tmp/${program}", node_id = "one", performance_multiplier = 1
}
listener "tcp" {
  address     = "127.0.0.1:${PORTS[program]}" // only this machine
  tls_disable = 1
${ATTRIBUTES}
}
/* seal "awskms" {} */
${seals}
`;

const STATIC_SEAL = `seal "static" {
  current_key_id  = "now"
  current_key     = "file://seal.key"
  previous_key_id = "old"
  previous_key    = "env://OLD_KEY"
}`;
const TRANSIT_SEAL = `seal "transit" {
  address = "${addressOf('bao')}" key_name = "seal" mount_path = "transit/"
}`;

/** Runs a script with the address and token of a server. */
async function shell(program: ServerProgram, script: string): Promise<string> {
  const env = { PATH, VAULT_ADDR: addressOf(program), VAULT_TOKEN: tokens[program] };
  const { exitCode, output } = await debian().run(['sh', '-ec', script], env, { cwd: at() });
  if (exitCode !== 0) throw new Error(`${script}: ${output}`);
  return output;
}

/** Starts a server, writes a secret, and saves a snapshot with its own program. */
async function saveSnapshot(program: ServerProgram, text: string, env: Record<string, string>): Promise<void> {
  await writeFile(at(`etc ${program}`, 'server.hcl'), text);
  const start = `mkdir /var/tmp/${program}; ${program} server -config=server.hcl >/var/tmp/${program}.log 2>&1 &`;
  await debian().run(['sh', '-c', start], { PATH, ...env }, { cwd: at(`etc ${program}`) });
  const log = () => shell(program, `cat /var/tmp/${program}.log`);
  await until(`${program} has started`, async () => (await log()).includes('server started'));
  const made = await shell(program, `${program} operator init -format=json -recovery-shares=1 -recovery-threshold=1`);
  tokens[program] = (JSON.parse(made) as { root_token: string }).root_token;
  const mount = () => shell(program, 'bao write sys/mounts/secret type=kv').catch(() => undefined);
  await until(`${program} is active`, mount);
  const file = `${program}.snap`;
  await shell(
    program,
    `bao write secret/canary value=sings; ${program} operator raft snapshot save ${file}; chmod a+r ${file}`,
  );
}

beforeAll(async () => {
  await chmod(at(), 0o755);
  await Promise.all(['etc bao', 'etc vault'].map((name) => mkdir(at(name))));
  await writeFile(at('etc bao', 'seal.key'), '3'.repeat(64));
  await saveSnapshot('bao', configuration('bao', STATIC_SEAL).replace(/\r?\n/g, '\r\n'), PREVIOUS_KEY);
  await shell('bao', 'bao secrets enable transit; bao write -f transit/keys/seal');
  await saveSnapshot('vault', configuration('vault', TRANSIT_SEAL), { VAULT_TOKEN: tokens.bao });
});

test.concurrent.each(['bao', 'vault'] as const)('%s reads each spelling of HCL as we do', async (program) => {
  const response = await shell(program, 'bao read -format=json sys/config/state/sanitized');
  const { listeners } = (JSON.parse(response) as { data: { listeners: { config: object }[] } }).data;
  const { listener } = parseConfiguration(await readFile(at(`etc ${program}`, 'server.hcl'), 'utf8'));
  expect(listener).toEqual({ tcp: listeners[0]?.config });
  expect(listeners[0]?.config).toMatchObject(
    Object.fromEntries(SPELLINGS.map(([, , value], index) => [`v${index}`, value])),
  );
});

const rehearse = (file: string, config: string, env: Record<string, string>, user = '0') =>
  debian().execute(
    ['rehearse', file, '--seal-file', config, '--secret=secret/canary'],
    { PATH, ...env },
    { cwd: at(), user },
  );

test.concurrent(
  "REH-9: a snapshot that bao saved reaches level 4 with its server's HCL file, as any user on Debian 12",
  async () => {
    await writeFile(at('bao 03:00.snap.gz'), gzipSync(await readFile(at('bao.snap'))));
    expect(await rehearse('./bao 03:00.snap.gz', 'etc bao/server.hcl', PREVIOUS_KEY, ASSIGNED_USER)).toMatchObject({
      exitCode: 0,
      output: expect.stringMatching(
        /level 4 of 4.*\s+the snapshot is from 2\d{3}-[^]*the sandbox ran OpenBao[^]*there is no manifest/,
      ),
    });
  },
);

test.concurrent(
  "REH-9: a snapshot that vault saved reaches level 4 with its server's folder, as root on Debian 12",
  async () => {
    expect(await rehearse('vault.snap', 'etc vault', { VAULT_TOKEN: tokens.bao })).toMatchObject({
      exitCode: 0,
      output: expect.stringMatching(/level 4 of 4[^]*the sandbox ran Vault/),
    });
  },
);

test.concurrent('KEYFILE-4: a key file opens a snapshot', async () => {
  await writeFile(at('keys.yaml'), formatSealKeyFile('bao-unseal-key', { key: Buffer.alloc(32, 0x33) }));
  expect(await rehearse('./bao.snap', 'keys.yaml', {})).toMatchObject({
    exitCode: 0,
    output: expect.stringContaining('level 4 of 4'),
  });
});

test.concurrent('KEYFILE-3: a key file that PowerShell has saved opens a snapshot, and a typo is refused', async () => {
  const key = Buffer.alloc(32, 0x33);
  const file = formatSealKeyFile('bao-unseal-key', { key });
  const encoded = key.toString('base64');
  await writeFile(at('windows.yaml'), Buffer.from(`\uFEFF${file.replaceAll('\n', '\r\n')}`, 'utf16le'));
  await writeFile(at('typo.yaml'), file.replace(encoded, `A${encoded.slice(1)}`));
  const browse = (name: string) =>
    debian().execute(['browse', 'secret/', '--backup=bao.snap', '--seal-file', name], { PATH }, { cwd: at() });
  expect(await browse('windows.yaml')).toMatchObject({ exitCode: 0, output: expect.stringContaining('canary') });
  const refused = await browse('typo.yaml');
  expect(refused).toMatchObject({ exitCode: 2, output: expect.stringContaining('its comment names') });
  expect(refused.output).not.toContain(encoded.slice(1, 17));
});

test.concurrent('recover and compare take files', async () => {
  const run = (...args: string[]) =>
    debian().execute([...args, '--seal-file=etc bao'], { PATH, ...PREVIOUS_KEY }, { cwd: at() });
  await shell('bao', 'bao write secret/later value=new; bao operator raft snapshot save later.snap');
  const [recovered, compared] = await Promise.all([
    run('recover', 'secret/canary', '--backup=bao.snap', '--file=/tmp/canary.json'),
    run('compare', 'later.snap', 'bao.snap'),
  ]);
  expect(recovered).toMatchObject({ exitCode: 0 });
  expect(JSON.parse(await shell('bao', 'cat /tmp/canary.json'))).toEqual({ value: 'sings' });
  expect(compared).toMatchObject({ exitCode: 0, output: expect.stringContaining('+ secret/later') });
});

test.concurrent('without any launcher nothing is started, and the command for our image is printed', async () => {
  const { exitCode, output } = await rehearse('./bao.snap', 'etc bao', {
    ...PREVIOUS_KEY,
    PATH: '/openbao',
  });
  expect(exitCode).toBe(2);
  expect(output).toContain('Nothing was rehearsed.');
  expect(output).toContain('setpriv: not installed; perl: not installed; python3: not installed');
  expect(output).toMatch(
    /\ndocker run [^]*--env=OLD_KEY[^]*seal\.key[^]*"\$\{EXECUTOR_IMAGE:\?[^}]+\}" \\\n +rehearse \.\/bao\.snap/,
  );
});

test('a file with bytes appended, or packed again, is taken as the server takes it, with a warning', async () => {
  await shell(
    'bao',
    `cp bao.snap appended.snap; echo 'pod "x" deleted' >> appended.snap
     mkdir unpacked; tar -xzf bao.snap -C unpacked; cd unpacked
     tar --format=posix -cf ../packed.tar *; gzip ../packed.tar
     cat ../packed.tar.gz /dev/zero | head -c 200000 > ../packed.snap
     tar -czf ../dotted.snap .`,
  );
  const env = { PATH, ...PREVIOUS_KEY, BAO_ADDR: addressOf('bao'), BAO_TOKEN: tokens.bao };
  const run = (...args: string[]) => debian().execute(args, env, { cwd: at() });
  const passes = { exitCode: 0, output: expect.stringContaining('a server takes that form') };
  for (const file of ['appended.snap', 'packed.snap']) {
    expect(await run('verify', file)).toMatchObject(passes);
    const recover = ['recover', 'secret/canary', `--backup=${file}`, '--seal-file=etc bao'];
    expect(await run(...recover)).toMatchObject(passes);
    expect(await run(...recover, '--sandbox')).toMatchObject(passes);
    await shell('bao', 'bao write secret/canary value=changed');
    expect(await run('restore', file, '--yes')).toMatchObject(passes);
    expect(await shell('bao', 'bao read -field=value secret/canary')).toBe('sings');
  }

  await expect(shell('bao', 'bao operator raft snapshot restore dotted.snap')).rejects.toThrow();
  const { exitCode, output } = await run('verify', 'dotted.snap');
  expect(exitCode).toBe(17);
  await shell('bao', `mkdir mend; cd mend; cp ../dotted.snap OLD; ${/mkdir unpacked.*/.exec(output)?.[0]}`);
  expect(await run('verify', 'mend/NEW')).toMatchObject({ exitCode: 0 });
});

test("restore takes a file without a bucket, but not Vault's for an OpenBao", async () => {
  const restore = (...args: string[]) =>
    debian().execute(['restore', ...args], { BAO_ADDR: addressOf('bao'), BAO_TOKEN: tokens.bao }, { cwd: at() });
  await shell('bao', 'bao write secret/canary value=changed');
  expect(await restore('vault.snap')).toMatchObject({
    exitCode: 41,
    output: expect.stringContaining('was made by Vault'),
  });
  expect(await restore('bao.snap')).toMatchObject({ exitCode: 2, output: expect.stringContaining('--skip-backup') });
  expect(await shell('bao', 'bao read -field=value secret/canary')).toBe('changed');
  expect(await restore('bao.snap', '--skip-backup')).toMatchObject({ exitCode: 0 });
  expect(await shell('bao', 'bao read -field=value secret/canary')).toBe('sings');
});

test('FILE-1: a file that is no snapshot is named for what it is, and --force sends none of it', async () => {
  await writeFile(at('consul.snap'), consulSnapshot());
  await shell(
    'bao',
    `mkdir nightly; cp bao.snap nightly; tar -czf nightly.tgz nightly; rm -r nightly
     cp -r /var/tmp/bao data; cp data/vault.db .; tar -czf data.tgz data/vault.db; rm -r data; chmod a+r vault.db
     bao write secret/canary value=changed`,
  );
  const env = { PATH, BAO_ADDR: addressOf('bao'), BAO_TOKEN: tokens.bao };
  const run = (...args: string[]) => debian().execute(args, env, { cwd: at() });
  for (const [file, named] of [
    ['consul.snap', /is a snapshot of Consul.*\n.*Restore it into a new Consul/],
    ['nightly.tgz', /such as "nightly\/bao.snap".*\n.*tar -xf FILE/],
    ['vault.db', /is a Bolt database/],
    ['data.tgz', /is a copy of a server's data folder/],
  ] as const) {
    for (const command of [['verify'], ['rehearse'], ['restore', '--force']])
      expect(await run(...command, file)).toEqual({ exitCode: 17, output: expect.stringMatching(named) });
  }
  expect(await shell('bao', 'bao read -field=value secret/canary')).toBe('changed');

  await shell('bao', 'tar -xf nightly.tgz');
  expect(await run('restore', 'nightly/bao.snap', '--yes')).toMatchObject({ exitCode: 0 });
  expect(await shell('bao', 'bao read -field=value secret/canary')).toBe('sings');
});
