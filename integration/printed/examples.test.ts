/** Types each example in the help of `backup-executor`, with the names that it makes up replaced by real ones. */
import { beforeAll, expect, test } from '@jest/globals';
import { shortId } from '../../src/archive/short-id.ts';
import { SNAPSHOT_POLICY } from '../../src/model/backup-login.ts';
import { EXECUTOR } from '../bundles.ts';
import { PageMachine, STORE_ENDPOINT } from '../executor/page-machine.ts';
import { examplesInHelp } from '../help-pages.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { KEYS } from '../servers/s3-server.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { type Effect, shows } from './cases.ts';
import { onMachine, SEAL, shellOn } from './shell.ts';

const EXAMPLES = await examplesInHelp(EXECUTOR);

const folder = shared(() => Folder.start());
const minio = shared(() => MinioServer.start());
const machine = shared(() => PageMachine.start(folder().address));
const server = onMachine(() => OwnServer.start(machine().container, folder().address, { port: 8200, seal: SEAL }));
/** For the examples with unseal keys. */
const shamir = onMachine(() => OwnServer.start(machine().container, folder().address, { port: 8300 }));

const { type, succeed } = shellOn(machine, () => ({ BAO_TOKEN: server().token, BACKUP_HEALTH_SILENCE: '30s' }));
const onShamir = () => ({ BAO_TOKEN: shamir().token });
/** Examples without an endpoint are for AWS. */
const IN_MINIO = { BACKUP_ENDPOINT: STORE_ENDPOINT, BACKUP_USE_PATH_STYLE: 'true' };
const made = { id: '', shamirId: '', time: '' };

const list = async (config: string) => (await succeed(`backup-executor list --config=${config} --quiet`)).split('\n');
const secretOf = (of: OwnServer) => until('it responds', () => of.shell('bao read -field=value secret/app/db'));

beforeAll(async () => {
  await machine().forwardStore(minio());
  await minio().newBucket('openbao-backups');
  await server().restart(SEAL, 'disable_unauthed_generate_root_endpoints = false');
  const inFolder = (bucket: string, cluster: string, more = {}) =>
    JSON.stringify({ provider: 'file', bucket, cluster, ...more });
  const own = inFolder('/srv/backups', 'production', { address: server().address });
  const files = {
    'bao.yaml': own,
    'backup.yaml': own,
    'offsite.yaml': inFolder('/srv/offsite', 'production'),
    'shamir.yaml': inFolder('/srv/backups', 'shamir', { address: shamir().address }),
    'admin.token': server().token,
    'old-keys.txt': shamir().keys.join('\n'),
  };
  for (const [name, text] of Object.entries(files)) await machine().write(`/var/tmp/${name}`, text);
  await machine().write('/etc/openbao/openbao.hcl', SEAL);
  for (const [name, text] of Object.entries(KEYS)) await machine().write(`/etc/openbao/s3/${name}`, text);
  await until('the server is active', () => succeed('bao secrets list', { BAO_ADDR: server().address }));
  await shamir().shell('bao write secret/app/db value=kept');
  await server().shell(`cd /var/tmp; mkdir -p /srv/backups /srv/offsite
    bao write secret/app/db value=kept; bao write secret/canary value=sings
    echo '${SNAPSHOT_POLICY}' | tee policy | bao policy write backup -; bao policy write app policy
    bao auth enable approle; bao write auth/approle/role/backup token_policies=backup
    bao read -field=role_id auth/approle/role/backup/role-id > role-id
    bao write -f -field=secret_id auth/approle/role/backup/secret-id > secret-id
    bao operator raft snapshot save any.snap; cp any.snap old.snap`);
  await succeed('backup-executor backup --config=bao.yaml');
  await succeed('backup-executor backup --config=shamir.yaml', onShamir());
  made.id = shortId((await list('bao.yaml'))[0] ?? '');
  made.shamirId = shortId((await list('shamir.yaml'))[0] ?? '');
  made.time = new Date().toISOString();
  await server().shell('bao write secret/later value=new; bao operator raft snapshot save /var/tmp/new.snap');
});

/** What each command has to achieve. An example of another command fails. */
const EFFECTS: Readonly<Record<string, Effect>> = {
  list: shows(/production\/|\b[a-z]{8} +20\d\d-/),
  verify: shows(/verified/i),
  rehearse: shows(/level [34] of 4/),
  browse: shows(/secret\/|\bdb\b/),
  changes: shows('backup-executor recover'),
  compare: shows('secret/later'),
  prune: shows(/keep|kept/i),
  check: shows(/ok +store: write/),
  async backup(screen, example) {
    if (example.includes('--help')) {
      shows('Examples:')(screen);
      return;
    }
    if (example.includes('--config')) expect((await list('bao.yaml')).join()).toContain('-scheduled-');
    else await succeed('backup-executor verify --bucket=openbao-backups --cluster=production', IN_MINIO);
  },
  async recover(screen, example) {
    if (example.includes('--file')) expect(await succeed('cat db.json')).toContain('kept');
    else if (example.includes('--token-file')) expect(await secretOf(server())).toBe('kept');
    else expect(screen).toContain('its only version');
  },
  async restore(screen, example) {
    if (example.includes('--dry-run')) expect(screen).toContain('nothing was restored');
    else expect(await secretOf(example.includes('--unseal-keys-file') ? shamir() : server())).toBe('kept');
  },
  copy: async () => expect(await list('offsite.yaml')).toEqual(await list('bao.yaml')),
  'generate-root': async () =>
    expect(await server().shell('bao token lookup', await succeed('cat root.token'))).toContain('[root]'),
};

/** What an example leaves to the user's shell. */
function variablesFor(example: string): Record<string, string> {
  return {
    ...(example.includes('--unseal-keys-file') && onShamir()),
    ...(example.includes('--bucket openbao-backups') && IN_MINIO),
    ...(example.includes('--role-id-file') && { BAO_TOKEN: '' }),
    ...(example.includes('.snap') && { BAO_ADDR: server().address }),
  };
}

test('the help has examples', () => expect(EXAMPLES.length).toBeGreaterThan(30));

test.each(EXAMPLES)('%s does what it says', async (example) => {
  const [, command = ''] = example.split(' ');
  const isShamir = example.includes('--unseal-keys-file');
  const loses = ['recover', 'restore'].includes(command);
  if (loses) await (isShamir ? shamir() : server()).shell('bao delete secret/app/db');
  if (example.includes('--only-missing')) await server().shell('bao secrets disable secret');
  const typed = example
    .replace('kqzmtbxw', isShamir ? made.shamirId : made.id)
    .replace('bao.yaml', isShamir ? 'shamir.yaml' : 'bao.yaml')
    .replace('2026-12-18T09:30:00Z', made.time)
    .replace('https://bao:8200', server().address)
    .replace('https://minio.example.com', STORE_ENDPOINT);
  const replies = { 'Type yes': 'yes', 'Type "restore"': 'restore', 'Recovery key 1': server().keys[0] ?? '' };

  const screen = await type(typed, { env: variablesFor(example), replies });

  expect(Object.keys(EFFECTS)).toContain(command);
  await EFFECTS[command]?.(screen, example);
});
