/** What restores say about a real database, and that it is what happens there. */
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { FAILURES } from '../../src/base/failure.ts';
import { SEAL } from '../printed/shell.ts';
import { PostgresServer } from '../servers/postgres.ts';
import { until } from '../servers/until.ts';
import { ended, sites } from './site.ts';

const start = sites();
const LEASES = /leases of engines for databases[^]*Their\s+users\s+are\s+then\s+dropped/;
const NO_UNDO = /The undo does not reach other systems/;

test('OUTSIDE-1: both restores name dropped users and rotated passwords, which the undo does not cover', async () => {
  await using postgres = await PostgresServer.start();
  await using site = await start({ port: 8200, seal: SEAL });
  await site.shell(`bao secrets enable pki; bao write pki/root/generate/internal common_name=root key_type=ec
    bao write pki/roles/web allow_any_name=true`);
  const harmless = await site.execute('restore', await site.backUp(), '--dry-run');
  expect(harmless).toEqual(ended(0, /Dry run/));
  expect(harmless.output).not.toMatch(/other systems/);

  await postgres.query("CREATE ROLE engine LOGIN SUPERUSER PASSWORD 'first'");
  await site.shell(`bao secrets enable database
    bao write database/config/db plugin_name=postgresql-database-plugin allowed_roles=app \\
      connection_url='${postgres.url('{{username}}:{{password}}')}' username=engine password=first
    bao write database/roles/app db_name=db default_ttl=15s max_ttl=1h \\
      creation_statements="CREATE ROLE \\"{{name}}\\" LOGIN PASSWORD '{{password}}'"`);
  const issued = JSON.parse(await site.shell('bao read -format=json database/creds/app')) as {
    lease_id: string;
    data: { username: string; password: string };
  };
  const backup = await site.backUp();
  await site.shell(`bao lease renew -increment=50m ${issued.lease_id}`);
  const renewed = await site.backUp();

  for (const line of [`restore ${backup} --dry-run`, `compare ${backup} live`]) {
    const run = await site.execute(...line.split(' '));
    expect([run, run]).toEqual([ended(0, LEASES), ended(0, NO_UNDO)]);
  }
  expect(await postgres.lets(issued.data)).toBe(true);
  const restored = await site.execute('restore', backup);
  expect([restored, restored]).toEqual([ended(0, LEASES), ended(0, /To do now:[^]*fetch new credentials/)]);
  await until('the user is dropped', async () => !(await postgres.lets(issued.data)));
  expect(await site.execute('restore', renewed)).toMatchObject({ exitCode: 0 });
  expect(await postgres.lets(issued.data)).toBe(false);

  await site.shell('bao write -f database/rotate-root/db');
  const partial = await site.execute('restore', backup, '--reset=database/', '--dry-run');
  expect(partial.output).toMatch(/passwords of database\/ are those of the backup/);
  expect(partial.output).toMatch(NO_UNDO);
  expect(await site.execute('restore', renewed)).toEqual(ended(0, /A password that was rotated since/));
  await expect(site.shell('bao read database/creds/app')).rejects.toThrow(/password authentication failed/);
});

test('ISOLATED-1: a drill leaves the users of production alone until its servers are said to be isolated', async () => {
  await using postgres = await PostgresServer.start();
  await using site = await start({ port: 8300, seal: SEAL });
  await using other = await start({ port: 8400, seal: SEAL });
  await postgres.query("CREATE ROLE engine LOGIN SUPERUSER PASSWORD 'first'");
  await site.shell(`bao secrets enable database
    bao write database/config/db plugin_name=postgresql-database-plugin allowed_roles=app \\
      connection_url='${postgres.url('{{username}}:{{password}}')}' username=engine password=first
    bao write database/roles/app db_name=db creation_statements='CREATE ROLE "{{name}}"'`);
  const file = join(dirname(site.servers[0].file), await site.backUp());
  const drill = ['restore', file, '--test', '--skip-backup'];
  for (const words of [drill, [...drill, '--dry-run']])
    expect(await other.execute(...words)).toEqual(ended(FAILURES['network-open'].exit, /firewall[^]*--isolated/));
  expect(await other.shell('bao secrets list')).not.toContain('database');
  expect(await other.execute(...drill, '--isolated', '--dry-run')).toEqual(ended(0, /Dry run/));
});
