/** A whole restore replaces nothing with a backup that the servers could not run. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES } from '../../emulators/images.ts';
import { VERSIONS } from '../../emulators/versions.ts';
import { ensureImages } from '../../scripts/images.ts';
import { copyProgramFrom } from '../../scripts/images/copy-program.ts';
import { isOlder } from '../../src/base/version.ts';
import { ended, EXECUTOR_IN_SHELL, sites } from '../partial/site.ts';
import { SEAL } from '../printed/shell.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const previous = shared(async () => {
  const folder = await Folder.start();
  await ensureImages(['previousOpenbao']);
  await copyProgramFrom(IMAGES.previousOpenbao, 'bao', folder.address);
  return folder;
});
const start = sites(() => [previous().address]);

test('AUDIT-5: a changed option of an audit device stops a restore, and the printed stanza lets it work', async () => {
  const stanza = (name: string, more = '') =>
    `audit "file" "${name}" {\n  options {\n    file_path = "/var/tmp/audit.log"\n${more}  }\n}`;
  await using site = await start({ port: 8200, seal: SEAL, config: stanza('main') });
  const [server] = site.servers;
  const replace = async (from: string, to: string) =>
    writeFile(server.file, (await readFile(server.file, 'utf8')).replace(from, to));
  const reload = async (isLoaded: string) => {
    await site.shell('kill -HUP $(cat /var/tmp/8200.pid)');
    await until('the configuration is loaded', () => site.shell(isLoaded));
  };
  await site.shell('bao write secret/db value=old');
  const backup = await site.backUp();
  // A server refuses new options under an old name, so the device is removed first.
  const changed = stanza('main', '    elide_list_responses = "true"\n');
  await replace(stanza('main'), '# none');
  await reload('! bao audit list | grep main/');
  await replace('# none', changed);
  await reload('bao audit list | grep main/');
  await site.shell('bao write secret/db value=new');

  const refused = await site.execute('restore', backup, '--dry-run');
  expect(refused).toEqual(ended(41, /"main" has other settings than the one in \S+8200\.hcl/));
  await replace(changed, /^audit [^]*^\}/m.exec(refused.output)?.[0] ?? '');
  expect(await site.execute('restore', backup)).toEqual(ended(41, /the configuration that the leader has loaded/));
  expect(await site.shell('bao read -field=value secret/db')).toBe('new');

  await reload('bao audit list | grep main-2/');
  expect(await site.execute('restore', backup)).toEqual(ended(0, /They fit[^]*Restored/));
  expect(await site.shell('bao read -field=value secret/db; bao audit list -detailed')).toMatch(/^old[^]*elide_list/);
});

test('a backup with LDAP in a namespace goes into a version without that plugin only by force', async () => {
  await using site = await start({ port: 8300, program: join(previous().address, 'bao') });
  await site.shell('bao namespace create team; bao auth enable -namespace=team ldap; bao write secret/db value=old');
  const backup = await site.backUp();
  await site.shell('bao auth disable -namespace=team ldap; bao write secret/db value=new');
  await site.servers[0].upgrade('bao');
  await until('it leads', () => site.shell('bao read secret/db'));

  const restored = await site.execute('restore', backup);
  if (isOlder(VERSIONS.openbao, '2.7.0')) {
    expect(restored).toEqual(ended(0, /Restored/));
    return;
  }
  expect(restored).toEqual(ended(41, /no built-in plugin for team\/auth\/ldap\/ \(ldap\)/));
  expect(
    (await site.type(`env -u REHEARSAL_UNSEAL_KEYS_FILE ${EXECUTOR_IN_SHELL} restore ${backup} --dry-run`)).output,
  ).toMatch(/Not checked: whether the backup has mounts of LDAP/);
  expect(await site.execute('restore', backup, '--force')).toEqual(ended(0, /team\/auth\/ldap[^]*Restored/));
  expect(await site.shell('bao read -field=value secret/db')).toBe('old');
});
