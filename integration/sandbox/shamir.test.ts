import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { shellWord } from '../../src/base/shell.ts';
import { EXECUTOR } from '../bundles.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorContainer } from './executor-container.ts';
import { OwnServer } from './own-servers.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
const at = (name: string): string => join(folder().address, name);
const store = () => ['--provider=file', `--bucket=${folder().address}`, '--cluster=bao'];
/** The reader and the sandbox each try the keys themselves. */
const WAYS = [[], ['--sandbox']];

/** They end with the machine. */
let bao: OwnServer;
let vault: OwnServer;
beforeAll(async () => {
  [bao, vault] = await Promise.all([
    OwnServer.start(machine(), folder().address, { port: 8200, shares: [3, 5] }),
    OwnServer.start(machine(), folder().address, { port: 8300, shares: [3, 5], program: 'vault' }),
  ]);
  for (const server of [bao, vault]) await server.shell('bao write secret/db value=kept');
  await vault.shell(
    `bao audit enable file file_path=/tmp/audit.log; bao operator raft snapshot save ${at('vault.snap')}`,
  );
  await bao.shell(`bao operator raft snapshot save ${at('bao.snap')}; bao write secret/later value=new`);
  expect(await bao.execute('backup', ...store())).toMatchObject({ exitCode: 0 });
});

async function withKeys(keys: readonly string[], ...args: string[]) {
  const file = at(`keys-${randomBytes(4).toString('hex')}`);
  await writeFile(file, `\uFEFF${keys.join('\r\n')}`, 'utf16le');
  const result = await bao.execute(...args, '--verbose', `--unseal-keys-file=${file}`);
  for (const key of keys) expect(result.output).not.toContain(key.slice(0, 12));
  return result;
}

const mistyped = (key = ''): string => (key.startsWith('0') ? '1' : '0') + key.slice(1);

test.concurrent('SHAMIR-1: a rehearsal reaches level 4 with unseal keys, also if one more is wrong', async () => {
  const keys = [mistyped(bao.keys[0]), ...bao.keys];
  expect(await withKeys(keys, 'rehearse', ...store(), '--secret=secret/db')).toMatchObject({
    exitCode: 0,
    output: expect.stringContaining('level 4 of 4'),
  });
  expect(await withKeys(vault.keys, 'rehearse', at('vault.snap'), '--secret=secret/db')).toMatchObject({
    exitCode: 0,
    output: expect.stringMatching(/level 4 of 4[^]*ran Vault[^]*audit devices: file\/ \(\/tmp\/audit.log\)/),
  });
});

test.concurrent('SHAMIR-1: recover asks for the keys on a terminal, and compare takes them from a file', async () => {
  const command = [pinnedNode(), EXECUTOR, 'recover', 'secret/db', ...store(), '--file=/tmp/db.json'];
  // Keys that are typed before the prompt would be shown by the terminal itself.
  const type =
    `until grep -qs hidden /tmp/screen; do sleep 0.1; done; printf '%s\\r' ${bao.keys.join(' ')}; ` +
    'until [ -e /tmp/db.json ] || grep -q error /tmp/screen; do sleep 0.1; done';
  const screen = await bao.shell(
    `(${type}) | script --quiet --flush --return --command ${shellWord(command.map(shellWord).join(' '))} /tmp/screen`,
  );
  expect(screen).toContain('Unseal key 3 of 3');
  for (const key of bao.keys) expect(screen).not.toContain(key);
  expect(JSON.parse(await bao.shell('cat /tmp/db.json'))).toEqual({ value: 'kept' });
  expect(await withKeys(bao.keys, 'compare', at('bao.snap'), 'latest', ...store())).toMatchObject({
    exitCode: 0,
    output: expect.stringContaining('+ secret/later'),
  });
});

test.concurrent('SHAMIR-1: recover opens a snapshot of Vault too', async () => {
  for (const way of WAYS) {
    const args = ['recover', 'secret/db', `--backup=${at('vault.snap')}`, ...way];
    expect(await withKeys(vault.keys, ...args)).toMatchObject({
      exitCode: 0,
      output: expect.stringContaining('its only version: value'),
    });
  }
});

test.concurrent.each([
  ['none', () => undefined, 'opens only with 3 of its unseal keys'],
  ['too few', () => bao.keys.slice(1), 'needs 3 unseal keys, but got only 2'],
  ['a wrong one', () => [mistyped(bao.keys[0]), ...bao.keys.slice(1)], 'one is wrong, or of another cluster'],
  ["another cluster's", () => [...vault.keys, mistyped(bao.keys[0])], 'seem to be of another cluster'],
])('SHAMIR-1: of keys, %s open nothing, and the message has the cause', async (_what, given, cause) => {
  for (const way of WAYS) {
    const keys = given();
    const args = ['recover', 'secret/db', ...store(), ...way];
    expect(await (keys === undefined ? bao.execute(...args) : withKeys(keys, ...args))).toMatchObject({
      exitCode: 2,
      output: expect.stringContaining(cause),
    });
  }
});

test.concurrent.each([
  ['bao', 'rotate-keys', 8400, ['json', 'table']],
  ['vault', 'rekey', 8500, ['table', 'yaml']],
] as const)(
  'SHAMIR-1: one file with what %s printed at init and %s opens the backups from before and after',
  async (program, rekey, port, [initFormat, rekeyFormat]) => {
    await using server = await OwnServer.startEmpty(machine(), folder().address, { port, program });
    const operator = `${program} operator`;
    const init = await server.shell(`${operator} init -key-shares=10 -key-threshold=3 -format=${initFormat}`);
    const old = init.match(/(?<=[" ])[\w+/]{44}(?=["\n])/g)?.slice(0, 3) ?? [];
    server.token = /\b(hv)?s\.\w{24}/.exec(init)?.[0] ?? '';
    await server.enter(`${operator} unseal`, old);
    await until('the server is active', () => server.shell('bao write sys/mounts/secret type=kv'));
    const before = at(`${program}-before.snap`);
    const after = at(`${program}-after.snap`);
    await server.shell(`bao write secret/db value=old; bao operator raft snapshot save ${before}`);
    const begun = await server.shell(`${operator} ${rekey} -init -key-shares=7 -key-threshold=4`);
    const provide = `${operator} ${rekey} -nonce=${/Nonce +(\S+)/.exec(begun)?.[1] ?? ''} -format=${rekeyFormat}`;
    const rekeyed = await server.shell(old.map((key) => `${provide} ${key}`).join('; '));
    await server.shell(`bao write secret/later value=new; bao operator raft snapshot save ${after}`);

    const file = [`Key 1: ${old.join('').slice(0, 30)}`, init, begun, rekeyed];
    for (const [way, expected] of [
      [['compare', before, after], '+ secret/later'],
      [['rehearse', after, '--secret=secret/later'], 'level 4 of 4'],
    ] as const) {
      const { exitCode, output } = await withKeys(file, ...way);
      expect({ exitCode, output }).toEqual({ exitCode: 0, output: expect.stringContaining(expected) });
      expect(output.match(/line \d.*is not used/g)).toEqual([
        'line 1 is no unseal key (30 characters), and is not used',
      ]);
      for (const key of file.join('\n').match(/[\w+/]{44}/g) ?? []) expect(output).not.toContain(key);
    }
  },
);
