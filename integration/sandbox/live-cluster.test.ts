import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { CLUSTER, ExecutorHarness } from '../executor/harness.ts';
import { targetEnv } from '../executor/program.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { PostgresServer } from '../servers/postgres.ts';
import { until } from '../servers/until.ts';
import { ExecutorContainer, transitSealAt } from './executor-container.ts';

/** A user of the database, as issued by OpenBao. */
interface User {
  readonly username: string;
  readonly password: string;
}

/** Connects a cluster to a database, with temporary users and one whose password it rotates. */
async function connect(openbao: OpenBaoServer, postgres: PostgresServer): Promise<void> {
  await postgres.query("CREATE ROLE service LOGIN PASSWORD 'first'");
  await openbao.write('sys/mounts/database', { type: 'database' });
  await openbao.write('database/config/postgres', {
    plugin_name: 'postgresql-database-plugin',
    allowed_roles: '*',
    connection_url: postgres.url('{{username}}:{{password}}'),
    ...postgres.admin,
  });
  await openbao.write('database/roles/app', {
    db_name: 'postgres',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    default_ttl: '20s',
    max_ttl: '24h',
  });
  await openbao.write('database/static-roles/service', {
    db_name: 'postgres',
    username: 'service',
    rotation_period: '5s',
  });
}

/**
 * Starts OpenBao for a rehearsal. Once restarted on the restored data, it keeps running afterwards, so that it has time
 * to revoke and rotate: the sandbox, and the server that migrates the seal, which has a network. The first process must
 * end, or its lock on the data would stop the second. The log of the sandbox goes to /tmp/copy.log.
 */
const LINGERING_SERVER = `#!/bin/sh
name=$(basename "$HOME" | cut -d- -f1)
mkdir -p /tmp/$name
sed "s#$HOME/data#/tmp/$name#" /proc/self/fd/3 > /tmp/$name.json
if [ -e /tmp/$name/vault.db ]; then stay=setsid; fi
$stay /openbao/bao server -config=/tmp/$name.json > /tmp/$name.log 2>&1
`;

test('REH-6: a rehearsal leaves the database of a live cluster alone, which a restore beside it does not', async () => {
  await using postgres = await PostgresServer.start();
  await using keeper = await OpenBaoServer.start();
  const seal = await transitSealAt(keeper);
  await using live = await OpenBaoServer.start({ tls: true, config: { seal } });
  await using folder = await Folder.start();
  const harness = await ExecutorHarness.on(live, folder);
  await connect(live, postgres);
  const issued = await live.request('GET', 'database/creds/app');
  const { lease_id, data: app } = JSON.parse(issued.body.toString()) as { lease_id: string; data: User };
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  // From here on the backup is outdated: the lease is longer, and the password is changed once a day.
  await live.write('sys/leases/renew', { lease_id, increment: 3_600 });
  await live.write('database/static-roles/service', {
    db_name: 'postgres',
    username: 'service',
    rotation_period: '24h',
  });
  await live.write('database/rotate-role/service', {});
  const service = (await live.read('database/static-creds/service')) as User;
  const work = async (): Promise<boolean[]> => [await postgres.lets(app), await postgres.lets(service)];

  await using container = await ExecutorContainer.start(folder.address);
  await writeFile(join(folder.address, 'seal.json'), JSON.stringify({ seal }));
  await writeFile(join(folder.address, 'server'), LINGERING_SERVER, { mode: 0o755 });
  const rehearsal = await container.execute(
    ['rehearse', `--server-binary=${folder.address}/server`, `--seal-file=${folder.address}/seal.json`],
    { ...targetEnv(folder.target(harness.bucket)), BACKUP_CLUSTER: CLUSTER },
  );
  expect(rehearsal).toMatchObject({ exitCode: 0, output: expect.stringContaining('level 3 of 4') });
  await until('the sandbox has tried to lock out the users', async () => {
    const { output } = await container.run(['cat', '/tmp/copy.log']);
    return [/unable to rotate .*permission denied/, /failed to revoke lease.*permission denied/].every((sign) =>
      sign.test(output),
    );
  });
  expect(await work()).toEqual([true, true]);

  await using restored = await OpenBaoServer.start({ tls: true, config: { seal } });
  const restore = await harness.with(restored).run(['restore'], { token: await restored.adminToken() });
  expect(restore).toMatchObject({ exitCode: 0 });
  await until('the restored cluster has locked out the users of the live one', async () =>
    (await work()).every((works) => !works),
  );
});
