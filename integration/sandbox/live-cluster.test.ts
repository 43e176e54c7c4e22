import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { PostgresServer } from '../servers/postgres.ts';
import { until } from '../servers/until.ts';
import { targetEnv } from '../executor/program.ts';
import { CLUSTER, ExecutorHarness } from '../executor/harness.ts';
import { ExecutorContainer, transitSealAt } from './executor-container.ts';

/** A user of the database, as OpenBao gives it out. */
interface User {
  readonly username: string;
  readonly password: string;
}

/** Gives a cluster a database, with users for a time, and one whose password it changes. */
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
 * Starts OpenBao for a rehearsal, and lets it run on when that has ended: it shall have time for all that it would do. So does the server
 * that asks the seal, which has a network, after its restart. The log of the copy goes to /tmp/copy.log.
 */
const PATIENT_SERVER = `#!/bin/sh
name=$(basename "$HOME" | cut -d- -f1)
mkdir -p /tmp/$name
sed "s#$HOME/data#/tmp/$name#" /proc/self/fd/3 > /tmp/$name.json
if [ $name = copy ] || grep -q disabled /tmp/$name.json; then stay=setsid; fi
$stay /openbao/bao server -config=/tmp/$name.json > /tmp/$name.log 2>&1
`;

test('REH-6: a rehearsal leaves the database of a living cluster alone, which a restore beside it does not', async () => {
  await using postgres = await PostgresServer.start();
  await using keeper = await OpenBaoServer.start();
  const seal = await transitSealAt(keeper);
  await using living = await OpenBaoServer.start({ tls: true, config: { seal } });
  await using folder = await Folder.start();
  const rig = await ExecutorHarness.on(living, folder);
  await connect(living, postgres);
  const issued = await living.request('GET', 'database/creds/app');
  const { lease_id, data: app } = JSON.parse(issued.body.toString()) as { lease_id: string; data: User };
  expect(await rig.run(['backup'])).toMatchObject({ exitCode: 0 });
  // From here on the backup is of the past: the lease is longer, and the password is changed once a day.
  await living.write('sys/leases/renew', { lease_id, increment: 3_600 });
  await living.write('database/static-roles/service', {
    db_name: 'postgres',
    username: 'service',
    rotation_period: '24h',
  });
  await living.write('database/rotate-role/service', {});
  const service = (await living.read('database/static-creds/service')) as User;
  const work = async (): Promise<boolean[]> => [await postgres.lets(app), await postgres.lets(service)];

  await using sandbox = await ExecutorContainer.start(folder.address);
  await writeFile(join(folder.address, 'seal.json'), JSON.stringify({ seal }));
  await writeFile(join(folder.address, 'server'), PATIENT_SERVER, { mode: 0o755 });
  const rehearsal = await sandbox.execute(
    ['rehearse', `--server-binary=${folder.address}/server`, `--seal-file=${folder.address}/seal.json`],
    { ...targetEnv(folder.target(rig.bucket)), BACKUP_CLUSTER: CLUSTER },
  );
  expect(rehearsal).toMatchObject({ exitCode: 0, output: expect.stringContaining('level 3 of 4') });
  await until('the copy has tried to shut them out', async () => {
    const { output } = await sandbox.run(['cat', '/tmp/copy.log']);
    return [/unable to rotate .*permission denied/, /failed to revoke lease.*permission denied/].every(
      (sign) => sign.test(output),
    );
  });
  expect(await work()).toEqual([true, true]);

  await using copy = await OpenBaoServer.start({ tls: true, config: { seal } });
  const restore = await rig.with(copy).run(['restore'], { token: await copy.adminToken() });
  expect(restore).toMatchObject({ exitCode: 0 });
  await until('the restored cluster has shut out the users of the living one', async () =>
    (await work()).every((works) => !works),
  );
});
