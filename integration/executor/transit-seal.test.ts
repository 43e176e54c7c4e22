import { expect, test } from '@jest/globals';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao'], [folder().address]));

test('backup and check say what they know of a transit seal, and recover opens a backup of its earlier key', async () => {
  await using keeper = await OwnServer.start(machine(), folder().address, { port: 8200 });
  await keeper.shell('bao secrets enable transit; bao write -f transit/keys/seal; bao write -f transit/keys/next');
  const token = await keeper.shell('bao token create -field=token');
  const sealOf = (key: string, more = ''): string =>
    `seal "transit" { address = "${keeper.address}", token = "${token}", key_name = "${key}", ` +
    `mount_path = "transit/" ${more} }\n`;
  await using server = await OwnServer.start(machine(), folder().address, {
    port: 8300,
    seal: sealOf('seal'),
  });
  const run = (...args: string[]) =>
    server.execute(...args, '--provider=file', `--bucket=${folder().address}`, '--cluster=bao');
  const ends = (exitCode: number, output: RegExp) => ({ exitCode, output: expect.stringMatching(output) });
  await server.shell('bao write secret/db value=kept');

  await keeper.shell('bao write -f transit/keys/seal/rotate');
  expect(await run('backup', '--quiet')).toEqual(ends(0, /note: the root key .*"v1".*"v2".*min_decryption_version/));
  expect(await run('check')).toEqual(ends(0, /ok +OpenBao: seal[^]*warn +store: latest: the root key/));

  await server.shell(`printf '%s' '${sealOf('next') + sealOf('seal', ', disabled = true')}' > /tmp/migrated.hcl`);
  for (const way of [[], ['--sandbox']]) {
    expect(await run('recover', 'secret/db', '--seal-file=/tmp/migrated.hcl', ...way)).toEqual(
      ends(0, /keep the disabled transit seal[^]*its only version: value/),
    );
  }

  await server.restart();
  await until('it is active again', () => server.shell('bao write secret/db value=later'));
  expect(await run('backup', '--quiet')).toEqual(ends(0, /^$/));

  await keeper.shell(`bao token revoke ${token}`);
  expect(await run('check')).toMatchObject({
    output: expect.stringMatching(/FAILED +OpenBao: seal.*\n.*transit seal/),
  });
});
