import { expect, test } from '@jest/globals';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorContainer } from './executor-container.ts';
import { OwnServer } from './own-servers.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao'], [folder().address]));

const SEAL = `seal "static" { current_key_id = "k", current_key = "${'1'.repeat(64)}" }`;
const fileOf = (name: string): string => `${folder().address}/${name}.snap`;

/** A server whose secret is its name, and a snapshot that its own program has saved. */
async function saved(name: string, port: number): Promise<OwnServer> {
  const server = await OwnServer.start(machine(), folder().address, { port, seal: SEAL });
  await server.shell(`bao write secret/db value=${name}; bao operator raft snapshot save ${fileOf(name)}`);
  return server;
}

test('a snapshot file of another cluster overwrites nothing unasked, and compare names the difference', async () => {
  await using staging = await saved('staging', 8200);
  await using production = await saved('production', 8210);
  const seal = `--seal-file=${staging.file}`;
  const recover = (name: string, ...flags: string[]) =>
    production.execute(
      'recover',
      'secret/',
      '--recursive',
      '--overwrite',
      '--yes',
      `--backup=${fileOf(name)}`,
      seal,
      ...flags,
    );
  const secret = () => production.shell('bao read -field=value secret/db');

  expect(await recover('staging')).toMatchObject({
    exitCode: 2,
    output: expect.stringMatching(/NOT the cluster that this backup was made of[^]*--other-cluster/),
  });
  expect(await secret()).toBe('production');
  expect(await recover('staging', '--other-cluster')).toMatchObject({ exitCode: 0 });
  expect(await secret()).toBe('staging');
  expect(await recover('production')).toMatchObject({
    exitCode: 0,
    output: expect.not.stringContaining('NOT the cluster'),
  });
  expect(await secret()).toBe('production');

  expect(await production.execute('compare', fileOf('staging'), fileOf('production'), seal)).toMatchObject({
    exitCode: 0,
    output: expect.stringMatching(/backups of DIFFERENT clusters: [0-9a-f-]{36} and [0-9a-f-]{36}/),
  });
});
