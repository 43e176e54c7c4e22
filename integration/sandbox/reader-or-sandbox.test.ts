import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { Namespace } from '../../src/reader/testing/namespace.ts';
import { Storage } from '../../src/reader/testing/storage.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorContainer } from './executor-container.ts';
import { OwnServer } from './own-servers.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao'], [folder().address]));
const at = (name: string): string => join(folder().address, name);

const KEY = Buffer.alloc(32, 0x11);
const SEAL = `seal "static" { current_key_id = "k", current_key = "${KEY.toString('base64')}" }`;
/** Neither a server's program nor a launcher is found, and no folder can be written to. */
const BARE = { PATH: '/none', TMPDIR: '/none' };

/** They end with the machine. */
let sealed: OwnServer;
let shamir: OwnServer;

/** Saves `NAME-1.snap` and `NAME-2.snap`. In between, a secret is changed and an engine is enabled again. */
async function saveTwo(server: OwnServer, name: string): Promise<void> {
  await server.shell('bao secrets enable -path=apps kv-v2');
  await until('the engine is ready', () => server.shell('bao kv put apps/db password=first'));
  await server.shell(
    `bao operator raft snapshot save ${at(`${name}-1.snap`)}; bao kv put apps/db password=second
     bao secrets disable secret; bao secrets enable -path=secret kv
     bao operator raft snapshot save ${at(`${name}-2.snap`)}; chmod a+r ${at(name)}-*.snap`,
  );
}

beforeAll(async () => {
  [sealed, shamir] = await Promise.all([
    OwnServer.start(machine(), folder().address, { port: 8200, seal: SEAL }),
    OwnServer.start(machine(), folder().address, { port: 8300, shares: [2, 3] }),
  ]);
  await writeFile(at('keys'), shamir.keys.join('\n'));
  await Promise.all([saveTwo(sealed, 'static'), saveTwo(shamir, 'shamir')]);
});

test.concurrent.each(['static', 'shamir'])(
  'OPEN-1: with a %s seal, recover and compare need no server program, and print what they do with --sandbox',
  async (name) => {
    const keys = name === 'static' ? `--seal-file=${sealed.file}` : `--unseal-keys-file=${at('keys')}`;
    const older = at(`${name}-1.snap`);
    const newer = at(`${name}-2.snap`);
    const runs = [
      [['recover', 'apps/db', `--backup=${newer}`, keys], /version 2, .*password\n +version 1, /],
      [['compare', older, newer, keys], /~ secret\/ \(UUID \w{8}, now \w{8}\)[^]*~ apps\/db/],
    ] as const;
    for (const [args, output] of runs) {
      const direct = await machine().execute(args, BARE);
      expect(direct).toEqual({ exitCode: 0, output: expect.stringMatching(output) });
      expect(await sealed.execute(...args, '--sandbox')).toEqual(direct);
    }
    const file = `/tmp/${name}.json`;
    await machine().execute(['recover', 'apps/db', `--backup=${older}`, keys, `--file=${file}`], BARE);
    expect(JSON.parse(await sealed.shell(`cat ${file}`))).toEqual({ password: 'first' });
  },
);

test.concurrent('OPEN-2: a layout that the reader does not know is read in a sandbox, with a note', async () => {
  const storage = await Storage.open([await readFile(at('static-2.snap'))], KEY);
  storage.put(`${new Namespace(storage).kv2('apps/').prefix}future/entry`, '{}');
  const file = at('future.snap');
  const seal = `--seal-file=${sealed.file}`;
  await writeFile(file, storage.snapshot());

  const recovered = await sealed.execute('recover', 'apps/db', `--backup=${file}`, seal);
  const compared = await sealed.execute('compare', at('static-1.snap'), file, seal, '--output=json');
  expect(recovered).toEqual({ exitCode: 0, output: expect.stringMatching(/version 2, .*password/) });
  expect(compared).toEqual({
    exitCode: 0,
    output: expect.stringMatching(/"changed": \[\s+"apps\/db"[^]*"sandboxNotes": \[\s+"opening /),
  });
  for (const { output } of [recovered, compared])
    expect(output.match(/^note: .* in a sandbox.*unknown entries/gm)).toHaveLength(1);
});

test.concurrent('OPEN-3: a transit seal is asked once for each root key, however many backups are read', async () => {
  await shamir.shell('bao secrets enable transit; bao write -f transit/keys/seal');
  await using server = await OwnServer.start(machine(), folder().address, {
    port: 8400,
    seal:
      `seal "transit" { address = "${shamir.address}", token = "${shamir.token}", key_name = "seal", ` +
      'mount_path = "transit/" }',
  });
  const store = ['--provider=file', `--bucket=${folder().address}`, '--cluster=transit'];
  for (const change of [
    'write secret/db value=kept',
    'delete secret/db; bao write -f sys/rotate/root',
    'write secret/other value=new',
  ]) {
    await server.shell(`bao ${change}`);
    expect(await server.execute('backup', ...store)).toMatchObject({ exitCode: 0 });
  }
  await writeFile(at('counted'), '#!/bin/sh\necho >>/tmp/starts\nexec /openbao/bao "$@"\n');
  await chmod(at('counted'), 0o755);
  const args = ['recover', 'secret/db', ...store, `--seal-file=${server.file}`, '--file=/tmp/transit.json'];

  expect(await machine().execute(args, { PATH: '/usr/bin' })).toEqual({
    exitCode: 2,
    output: expect.stringMatching(/ask the transit seal for the root key: --server-binary is missing/),
  });
  const { exitCode, output } = await server.execute(...args, `--server-binary=${at('counted')}`);
  expect([exitCode, output.match(/looking into/g)?.length]).toEqual([0, 3]);
  expect(JSON.parse(await server.shell('cat /tmp/transit.json'))).toEqual({ value: 'kept' });
  // The three backups have two root keys, and a migration starts its server twice.
  expect(await server.shell('wc -l </tmp/starts')).toBe('4\n');
});
