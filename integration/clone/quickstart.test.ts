import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile, readlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES } from '../../emulators/images.ts';
import { SECRET } from '../../scripts/demo/story.ts';
import { examplesFor, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { startServer } from '../../scripts/quickstart/server.ts';
import { storyFor } from '../../scripts/quickstart/story.ts';
import { Workspace } from '../../scripts/quickstart/workspace.ts';
import { Folder } from '../servers/folder.ts';
import { LocalServer } from '../servers/local-server.ts';
import { copyProgram } from '../servers/program.ts';
import { until } from '../servers/until.ts';
import { pathWith } from './path.ts';

const SCRIPT = join(import.meta.dirname, '../../scripts/quickstart.ts');
const LAST_LINE = new RegExp(`\nThe secret is back, after .*: ${SECRET}\n$`);

/** A machine with a shell, Perl and these programs. */
async function machineWith(...programs: string[]) {
  const home = await Folder.start();
  const bin = await pathWith(join(home.address, 'bin'), 'bash', 'mkdir', 'perl', ...programs);
  const tmp = join(home.address, 'my tmp');
  await mkdir(tmp);
  const start = (more = {}) => {
    const { DOCKER_HOST } = process.env;
    const env = {
      PATH: bin,
      HOME: home.address,
      TMPDIR: tmp,
      DOCKER_HOST,
      OPENBAO_IMAGE: IMAGES.openbao,
      ...more,
    };
    const child = spawn(process.execPath, [SCRIPT], { env, detached: true });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += String(text)));
    const ended = once(child, 'close').then(([exitCode]) => ({ exitCode: exitCode as number, output }));
    return {
      group: -Number(child.pid),
      ended,
      untilPrinted: (text: string) => until(text, () => output.includes(text)),
    };
  };
  const running = async () => {
    const folders = (await readdir('/proc')).map((pid) => readlink(`/proc/${pid}/cwd`).catch(() => ''));
    return (await Promise.all(folders)).filter((folder) => folder.startsWith(tmp));
  };
  return Object.assign(home, {
    bin,
    start,
    running,
    leftovers: async () => [...(await readdir(tmp)), ...(await running())],
  });
}

/** The user's own server, which must get no request. */
async function usersServer() {
  const requests: unknown[] = [];
  const server = await LocalServer.start(({ url }, response) => response.end(String(requests.push(url))));
  return Object.assign(server, { requests });
}

test("CLONE-1: a Vault on the PATH gets the secret back, and the user's server, token and settings are not used", async () => {
  await using machine = await machineWith('docker');
  await using own = await usersServer();
  await copyProgram('vault', machine.bin);
  await writeFile(join(machine.address, '.vault-token'), 'mine');
  const addresses = ['BAO_ADDR', 'VAULT_ADDR', 'VAULT_AGENT_ADDR', 'VAULT_PROXY_ADDR', 'HTTP_PROXY'];
  const { exitCode, output } = await machine.start({
    ...Object.fromEntries(addresses.map((name) => [name, own.address])),
    BAO_TOKEN: 'mine',
    VAULT_TOKEN: 'mine',
    BAO_NAMESPACE: 'team',
    BACKUP_CONFIG: '/nonexistent',
  }).ended;
  expect(output).toMatch(/Using Vault v[\d.]+ from the PATH[^]*level 4 of 4[^]*No value found/);
  expect([exitCode, output]).toEqual([0, expect.stringMatching(LAST_LINE)]);
  expect([own.requests, await machine.leftovers()]).toEqual([[], []]);
  expect(await readFile(join(machine.address, '.vault-token'), 'utf8')).toBe('mine');
});

test("another program named vault is passed over for OpenBao's image", async () => {
  await using machine = await machineWith('docker');
  await writeFile(join(machine.bin, 'vault'), '#!/bin/sh\necho a password generator', { mode: 0o755 });
  const { exitCode, output } = await machine.start().ended;
  expect(output).toMatch(/neither OpenBao nor Vault\nUsing OpenBao \S+ from the image [^]*level 4 of 4/);
  expect([exitCode, output, await machine.leftovers()]).toEqual([0, expect.stringMatching(LAST_LINE), []]);
});

test("the README's commands bring a deleted secret back, and rehearse a snapshot that bao has saved", async () => {
  await using workspace = await Workspace.create(new AbortController().signal);
  await copyProgram('bao', workspace.bin);
  await using server = await startServer(workspace, 'bao');
  const save = `bao secrets enable -path=secret kv && bao kv put secret/greeting value=hello &&
    bao operator raft snapshot save last-night.snap`;
  await workspace.type(save, { env: server.access });
  const examples = examplesFor(import.meta.filename);
  const first = examples.take('README.md', 'openbao-operator');
  // There is no terminal for the question.
  const typed = first.script.replace('backup-executor recover', 'bao kv delete secret/greeting\n$& --yes');
  const screen = await workspace.type(`set -e; exec 2>&1\n${typed}bao kv get -field=value secret/greeting`, {
    env: server.access,
  });
  expect([linesNotPrinted(first, screen), screen]).toEqual([[], expect.stringMatching(/hello$/)]);

  const example = examples.take('README.md', 'Try it on a snapshot of yours');
  const output = await workspace.type(example.script);
  expect(linesNotPrinted(example, output)).toEqual([]);
  expect(examples.left()).toEqual([]);
});

test('without any server it names what each source lacks', async () => {
  await using machine = await machineWith();
  const { exitCode, output } = await machine.start().ended;
  expect(output).toMatch(
    /bao is not.*\n.*vault is not.*\n.*no Docker.*\n.*micromamba is not.*\n.*go is not[^]*Install OpenBao/,
  );
  expect([exitCode, await machine.leftovers()]).toEqual([1, []]);
});

test.each(['Using OpenBao', '$ backup-executor rehearse'])(
  'CLONE-1: Ctrl-C after "%s" leaves nothing',
  async (line) => {
    await using machine = await machineWith('docker');
    const { group, ended, untilPrinted } = machine.start();
    await untilPrinted(line);
    process.kill(group, 'SIGINT');
    expect(await ended).toEqual({ exitCode: 1, output: expect.stringMatching(/Interrupted by SIGINT\.\n$/) });
    expect(await machine.leftovers()).toEqual([]);
  },
);

test('CLONE-1: the server ends also if the script is killed', async () => {
  await using machine = await machineWith('docker');
  const { group, untilPrinted } = machine.start();
  await untilPrinted('listens on http://127.0.0.1:');
  expect(await machine.running()).not.toEqual([]);
  process.kill(group, 'SIGKILL');
  await until('nothing runs', async () => (await machine.running()).length === 0);
});

test('a port that is in use is named, and its server gets no request', async () => {
  await using workspace = await Workspace.create(new AbortController().signal);
  await using own = await usersServer();
  await copyProgram('bao', workspace.bin);
  const { port } = new URL(own.address);
  await expect(startServer(workspace, 'bao', Number(port))).rejects.toThrow(`${port}: bind: address already in use`);
  expect(own.requests).toEqual([]);
});

test('the commands for macOS, which has no sandbox, get the secret back too', async () => {
  await using workspace = await Workspace.create(new AbortController().signal);
  await copyProgram('bao', workspace.bin);
  await using server = await startServer(workspace, 'bao');
  const commands = storyFor('bao', 'darwin').flatMap((chapter) => chapter.slice(1));
  expect(await workspace.type(commands.join(' && '), { env: server.access })).toMatch(new RegExp(`\n${SECRET}$`));
});
