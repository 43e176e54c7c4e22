/** Runs docs/servers/login.md as a user who has only recovery or unseal keys. */
import { randomBytes } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { codeBlocksIn, examplesIn } from '../../scripts/docs/examples.ts';
import { shellWord } from '../../src/base/shell.ts';
import { SNAPSHOT_POLICY } from '../../src/model/backup-login.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { LOGIN_PROOFS, PageMachine } from './page-machine.ts';

const PAGE = 'docs/servers/login.md';
/** The page's line for the configuration of each program. */
const [LISTENER_LINE = '', VAULT_LINE = ''] = codeBlocksIn(PAGE, 'hcl').map((block) => block.trim());

const STATIC_SEAL = `seal "static" { current_key_id = "one", current_key = "${randomBytes(32).toString('hex')}" }`;
const TRANSIT_PORT = 8400;
const PASSWORD = 'a new "password"';

const folder = shared(() => Folder.start());

/** Vault has no static seal, so a second server unseals it. */
async function autoSeal(machine: PageMachine, program: ServerProgram): Promise<string> {
  if (program === 'bao') return STATIC_SEAL;
  const keeper = await OwnServer.start(machine.container, folder().address, { port: TRANSIT_PORT, program });
  await keeper.shell('bao secrets enable transit; bao write -force transit/keys/seal');
  return (
    `seal "transit" { address = "${keeper.address}", token = "${keeper.token}", mount_path = "transit/", ` +
    'key_name = "seal" }'
  );
}

/** Whether a server generates root tokens without a login. This also cancels an attempt, as the executor advises. */
const isOpen = (server: OwnServer): Promise<boolean> =>
  server.shell('bao delete sys/generate-root/attempt', '').then(
    () => true,
    () => false,
  );

describe.each<ServerProgram>(['bao', 'vault'])('%s', (program) => {
  const machine = shared(async () => {
    const started = await PageMachine.start(folder().address, program);
    // For the set-up of the tests. The page's commands are rewritten as it says.
    if (program === 'vault') await started.write('/usr/bin/bao', '#!/bin/sh\nexec vault "$@"\n');
    return started;
  });
  const line = program === 'vault' ? VAULT_LINE : LISTENER_LINE;
  const forProgram = (blocks: readonly string[]): string[] =>
    blocks.map((block) =>
      program === 'bao' ? block : block.replace(/\bbao\b/g, 'vault').replaceAll('BAO_TOKEN', 'VAULT_TOKEN'),
    );

  /**
   * A server whose root token is revoked, after a restore of its nightly backup. Its administrator's password is
   * forgotten.
   */
  async function lockedOut(port: number, seal: string): Promise<OwnServer> {
    const server = await OwnServer.start(machine().container, folder().address, {
      port,
      program,
      seal,
      shares: [2, 3],
    });
    const store = { provider: 'file', bucket: '/var/tmp', cluster: `at-${port}`, 'health-silence': '30s' };
    await machine().write('/etc/backup-executor.yaml', JSON.stringify({ ...store, address: server.address }));
    await server.shell(`bao auth enable userpass
      echo 'path "*" { capabilities = ["create", "read", "update", "list", "sudo"] }' | bao policy write admin -
      echo '${SNAPSHOT_POLICY}' | bao policy write backup -
      bao write auth/userpass/users/admin password=forgotten token_policies=admin`);
    await machine().setServiceToken(
      await server.shell('bao token create -orphan -policy=backup -period=168h -field=token'),
    );
    await server.shell('bao token revoke -self');
    await machine().onTerminal('systemctl start backup-executor.service', {});
    const token = await server.shell('bao login -method=userpass -token-only username=admin password=forgotten', '');
    const { output } = await machine().inShell('backup-executor restore latest', { BAO_TOKEN: token });
    expect(output).toMatch(/token that restored is not valid.*generate-root --help/s);
    return server;
  }

  async function restart(server: OwnServer, seal: string, isOpened: boolean): Promise<void> {
    if (program === 'vault') await server.restart(isOpened ? `${seal}\n${line}` : seal);
    else await server.restart(seal, isOpened ? line : '');
    if (seal === '') await server.enter('bao operator unseal', server.keys);
    await until('the server is active', () => server.shell('bao status | grep "HA Mode *active"'));
  }

  test.each([
    ['unseal', 'Unseal', 8200],
    ['recovery', 'Recovery', 8300],
  ])('LOGIN-2: %s keys lead to both logins, and leave no root token and no setting', async (kind, label, port) => {
    const seal = kind === 'unseal' ? '' : await autoSeal(machine(), program);
    await using server = await lockedOut(port, seal);
    const [generate = '', ...repairAndRevoke] = forProgram(examplesIn(PAGE).map(({ script }) => script));
    const proofs = forProgram(LOGIN_PROOFS);
    const variables = { server: server.address, user: 'admin' };
    const run = (blocks: readonly string[], keys: readonly string[] = []): Promise<string> =>
      // A list that fails halfway ends no shell by itself.
      machine().onTerminal(`bash -c ${shellWord(blocks.join('[ $? = 0 ] || exit 1\n'))}`, variables, {
        ...Object.fromEntries(keys.map((key, at) => [`${label} key ${at + 1} of 2`, key])),
        'New password': PASSWORD,
      });

    const wasOpen = await isOpen(server);
    expect(wasOpen && program).not.toBe('vault');
    // Only OpenBao before 2.5.3 needs no setting.
    if (!wasOpen) await expect(run([generate])).rejects.toThrow(line);
    await restart(server, seal, true);

    const [first = '', second = ''] = server.keys;
    const wrong = randomBytes(33).toString('hex');
    await expect(run([generate], [first, wrong])).rejects.toThrow(`refused the ${kind} keys`);
    const screen = await run([generate, 'cp root.token kept\n', ...repairAndRevoke, ...proofs], [first, second]);
    const root = (await server.shell('cd /var/tmp; test ! -e root.token; cat kept')).trim();
    for (const secret of [root, first, second, PASSWORD]) expect(screen).not.toContain(secret);
    await expect(server.shell('bao token lookup', root)).rejects.toThrow('permission denied');

    await restart(server, seal, false);
    expect(await isOpen(server)).toBe(wasOpen);
    await server.shell(`bao login -method=userpass -token-only username=admin password=${shellWord(PASSWORD)}`, '');
  });
});

describe('bad input', () => {
  const machine = shared(() => PageMachine.start(folder().address));
  const generate = (server: OwnServer, ...flags: readonly string[]) =>
    server.execute('generate-root', '--file=/var/tmp/root.token', ...flags);

  test('of old and new keys in one file the right ones are found, and an attempt of others is left alone', async () => {
    await using server = await OwnServer.start(machine().container, folder().address, {
      port: 8200,
      shares: [2, 3],
    });
    await server.restart('', LISTENER_LINE);
    await server.enter('bao operator unseal', server.keys);
    const [first = '', second = ''] = server.keys;
    // It has the index of the first key, so the two cannot even be combined.
    const old = randomBytes(32).toString('hex') + first.slice(-2);
    await machine().write('/var/tmp/keys', [old, first, randomBytes(33).toString('hex'), second].join('\n'));

    await until('an attempt has begun', () => server.shell('bao write -force sys/generate-root/attempt', ''));
    const refused = await generate(server, '--unseal-keys-file=/var/tmp/keys');
    expect(refused).toMatchObject({ exitCode: 2, output: expect.stringContaining('has already begun') });
    expect(await isOpen(server)).toBe(true);

    expect(await generate(server, '--unseal-keys-file=/var/tmp/keys')).toMatchObject({ exitCode: 0 });
    const [mode, token] = (
      await server.shell('cd /var/tmp; stat -c %a root.token; cat root.token; rm root.token')
    ).split('\n');
    expect(mode).toBe('600');
    expect(await server.shell('bao token capabilities sys/seal', token)).toContain('root');
  });

  test('a server without recovery keys is named as such, with what is left', async () => {
    await using server = await OwnServer.startEmpty(machine().container, folder().address, {
      port: 8300,
      seal: STATIC_SEAL,
    });
    await server.shell(`echo '{"recovery_shares":0,"recovery_threshold":0}' | bao write sys/init -`);
    await until('the server is active', () => server.shell('bao status | grep "HA Mode *active"'));
    const { exitCode, output } = await generate(server);
    expect([exitCode, output]).toEqual([2, expect.stringMatching(/has no recovery keys.*The command recover/s)]);
  });
});
