import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorContainer } from './executor-container.ts';
import { OwnServer } from './own-servers.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
const at = (name: string): string => join(folder().address, name);

const PREVIEW = { exitCode: 0, output: expect.stringMatching(/^ {2}changes +secret\/db$/m) };

/** Saves a snapshot, and then changes a secret. */
async function saveAndChange(server: OwnServer, name: string): Promise<string> {
  await server.shell(
    `bao write secret/db value=first; bao operator raft snapshot save ${at(name)}; bao write secret/db value=second`,
  );
  return at(name);
}

async function keyFile(name: string, keys: readonly string[]): Promise<string> {
  await writeFile(at(name), keys.join('\n'));
  return `--unseal-keys-file=${at(name)}`;
}

test.concurrent.each([
  ['bao', 'rotate-keys', 8200],
  ['vault', 'rekey', 8300],
] as const)(
  'PREVIEW-4: after a rekey of %s, the keys of the backup are enough until the encryption key is rotated too',
  async (program, rekey, port) => {
    await using server = await OwnServer.start(machine(), folder().address, {
      port,
      program,
      shares: [2, 3],
    });
    const backup = await saveAndChange(server, `${program}.snap`);
    const operator = `${program} operator ${rekey}`;
    const begun = await server.shell(`${operator} -init -key-shares=3 -key-threshold=3`);
    const nonce = /Nonce +(\S+)/.exec(begun)?.[1] ?? '';
    const current = await server.shell(server.keys.map((key) => `${operator} -nonce=${nonce} ${key}`).join('; '));
    const old = await keyFile(`${program}-old`, server.keys);

    const { exitCode, output } = await server.execute('compare', backup, 'live', old);
    expect({ exitCode, output }).toEqual(PREVIEW);
    expect(output).toContain('The unseal keys of the backup (2 of 3) come back');

    await server.shell(`${program} operator rotate`);
    const refused = await server.execute('compare', backup, 'live', old);
    expect(refused).toEqual({ exitCode: 2, output: expect.stringContaining('3 of the current unseal keys') });
    const both = await keyFile(`${program}-both`, [...server.keys, current]);
    expect(await server.execute('compare', backup, 'live', both)).toEqual(PREVIEW);
  },
);

test.concurrent('a transit seal is asked for the live data only after both keys were rotated', async () => {
  await using kms = await OwnServer.start(machine(), folder().address, { port: 8400 });
  await kms.shell('bao secrets enable transit; bao write -f transit/keys/seal');
  await using server = await OwnServer.start(machine(), folder().address, {
    port: 8410,
    seal:
      `seal "transit" { address = "${kms.address}", token = "${kms.token}", key_name = "seal", ` +
      'mount_path = "transit/" }',
  });
  const backup = await saveAndChange(server, 'transit.snap');
  await writeFile(at('counted'), '#!/bin/sh\necho >>/tmp/starts\nexec /openbao/bao "$@"\n');
  await chmod(at('counted'), 0o755);
  const flags = [`--seal-file=${server.file}`, `--server-binary=${at('counted')}`];
  // Each time that the seal is asked, a server starts twice.
  const timesAsked = async (...command: string[]): Promise<number> => {
    await server.shell(': >/tmp/starts');
    expect(await server.execute(...command, ...flags)).toEqual(PREVIEW);
    return Number(await server.shell('wc -l </tmp/starts')) / 2;
  };

  await server.shell('bao write -f sys/rotate/root');
  expect(await timesAsked('restore', backup, '--dry-run')).toBe(1);
  await server.shell('bao operator rotate');
  expect(await timesAsked('compare', backup, 'live')).toBe(2);
});

test.concurrent('PREVIEW-3: servers that are empty, new or sealed give no preview, and say why', async () => {
  const seal = `seal "static" { current_key_id = "k", current_key = "${'1'.repeat(64)}" }`;
  await using lost = await OwnServer.start(machine(), folder().address, { port: 8500, seal });
  const backup = await saveAndChange(lost, 'lost.snap');
  const flag = `--seal-file=${lost.file}`;
  const fails = (exitCode: number, text: RegExp) => ({ exitCode, output: expect.stringMatching(text) });

  await using empty = await OwnServer.startEmpty(machine(), folder().address, { port: 8510 });
  expect(await empty.execute('compare', backup, 'live', flag)).toEqual(
    fails(11, /the live data cannot be read: [^]*not initialized/),
  );

  await using fresh = await OwnServer.start(machine(), folder().address, { port: 8520 });
  expect(await fresh.execute('compare', backup, 'live', flag)).toEqual(fails(2, /the live data cannot be opened/));
  const dry = await fresh.execute('restore', backup, '--dry-run', '--force', flag);
  expect(dry).toEqual({
    exitCode: 0,
    output: expect.stringMatching(/Not checked: .*the live data cannot be opened[^]*Dry run: nothing was restored/),
  });

  await fresh.shell('bao operator seal');
  expect(await fresh.execute('compare', backup, 'live', flag)).toEqual(
    fails(11, /the live data cannot be read: [^]*sealed/),
  );
});
