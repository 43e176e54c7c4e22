/** Types the part of docs/servers/move-to-raft.md for a server with file storage and a Shamir seal. */
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { PLAIN_STORAGE } from '../../emulators/versions.ts';
import { codeBlocksIn, examplesFor, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { shellOn } from '../printed/shell.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { PageMachine } from './page-machine.ts';

const PAGE = 'docs/servers/move-to-raft.md';
const CONFIG = '/etc/openbao/openbao.hcl';
const DATA = '/opt/openbao/data';
const MOVE = `sh move-to-raft.sh ${DATA} https://127.0.0.1:8201`;
const FILE_STORAGE = `storage "${PLAIN_STORAGE}" { path = "${DATA}" }`;

/** Starts and stops the server as its package's unit does: under its own user, and until it listens. */
const SYSTEMCTL = `#!/bin/sh
case "$*" in
  'start openbao')
    setsid setpriv --reuid=openbao --regid=openbao --clear-groups bao server -config=${CONFIG} \\
      >/var/tmp/journal 2>&1 </dev/null &
    echo $! >/var/tmp/pid
    until grep -q 'server started' /var/tmp/journal; do kill -0 $! || exit 1; sleep 0.1; done ;;
  'stop openbao')
    kill $(cat /var/tmp/pid)
    while grep -qs 'State:.[RSD]' /proc/$(cat /var/tmp/pid)/status; do sleep 0.1; done
    : >/var/tmp/journal ;;
  *) false ;;
esac`;

const examples = examplesFor(import.meta.filename);
const folder = shared(() => Folder.start());
const machine = shared(() => PageMachine.start(folder().address));
const kept = { token: '', key: '' };
const { type, succeed, provoke } = shellOn(machine, () => ({
  BAO_ADDR: 'http://127.0.0.1:8200',
  BAO_TOKEN: kept.token,
}));

async function typeNext(): Promise<void> {
  const example = examples.take(PAGE, 'On a server');
  const screen = await type(example.script, { replies: { 'Unseal Key (': kept.key, 'Unseal key 1 of': kept.key } });
  expect(linesNotPrinted(example, screen)).toEqual([]);
}

function configure(storage: string): Promise<void> {
  const listener = 'listener "tcp" { address = "127.0.0.1:8200", tls_disable = 1 }';
  return machine().write(CONFIG, ['api_addr = "http://127.0.0.1:8200"', listener, storage].join('\n'));
}

const hashOfOldData = () =>
  succeed(`cd ${DATA}; find . -name raft-storage -prune -o -type f -exec sha256sum {} + | sort | sha256sum`);
const greeting = () => until('the server is active', () => succeed('bao kv get -field=text secret/greeting'));

let ciphertext: string;

beforeAll(async () => {
  await machine().write('/usr/local/bin/systemctl', SYSTEMCTL);
  await configure(FILE_STORAGE);
  await succeed(`/usr/sbin/useradd --system --user-group openbao; install -d -m 700 -o openbao -g openbao ${DATA}
    cp ${join(import.meta.dirname, '../../docs/servers/move-to-raft.sh')} .; systemctl start openbao`);
  const made = await succeed('bao operator init -key-shares=1 -key-threshold=1');
  kept.key = /Unseal Key 1: (\S+)/.exec(made)?.[1] ?? '';
  kept.token = /Root Token: (\S+)/.exec(made)?.[1] ?? '';
  await succeed(`bao operator unseal ${kept.key}`);
  await until('the server is active', () => succeed('bao secrets enable -path=secret kv'));
  await succeed(`bao kv put secret/greeting text=before; bao secrets enable transit
    bao auth enable userpass; bao write auth/userpass/users/ada password=right`);
  ciphertext = await succeed('bao write -field=ciphertext transit/encrypt/orders plaintext=aGVsbG8=');
});

test('a backup of other storage is refused, with the name of the page', async () => {
  expect(await provoke('backup-executor backup --provider=file --bucket=/var/tmp --cluster=bao')).toContain(PAGE);
});

test('the script refuses a wrong folder, and leaves nothing after a failed migration', async () => {
  expect(await provoke(MOVE.replace(DATA, '/opt/openbao'))).toContain('does not have exactly one file or Pebble');
  expect(await provoke(MOVE.replace('https://127.0.0.1:8201', '://'))).toContain('Error: the migration failed');
  expect(await succeed(`ls /opt/openbao ${DATA} /tmp`)).not.toMatch(/raft|tmp\./);
});

test('MOVE-1: the page moves other storage to Raft, up to a rehearsal, and all that was there still works', async () => {
  await typeNext();
  const before = await hashOfOldData();
  await configure(codeBlocksIn(PAGE, 'hcl')[0] ?? '');
  await typeNext();
  expect(await greeting()).toBe('before');
  await typeNext();

  expect(await succeed(`bao write -field=plaintext transit/decrypt/orders ciphertext=${ciphertext}`)).toBe('aGVsbG8=');
  await succeed('bao write auth/userpass/login/ada password=right', { BAO_TOKEN: '' });
  await succeed('bao kv put secret/greeting text=after');
  expect(await hashOfOldData()).toBe(before);
  expect(examples.left()).toEqual([]);
});

test('MOVE-1: the old storage is the way back, and a second move does not replace the first', async () => {
  await succeed('systemctl stop openbao');
  expect(await provoke(MOVE)).toContain('raft-storage exists, and may have newer data');
  await configure(FILE_STORAGE);
  await succeed(`systemctl start openbao; bao operator unseal ${kept.key}`);
  expect(await greeting()).toBe('before');
});
