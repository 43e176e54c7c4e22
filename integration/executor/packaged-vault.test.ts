/** HashiCorp's packages give the program `cap_ipc_lock=+ep`, so it starts only where that capability is allowed. */
import { beforeAll, expect, test } from '@jest/globals';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { PageMachine } from './page-machine.ts';

/** The number of the system call `setxattr`. The machine has no `setcap`. */
const SETXATTR = process.arch === 'arm64' ? 5 : 188;
/** Version 2 of a file's capabilities, with bit 14, which is IPC_LOCK, as permitted and effective. */
const SETCAP = `perl -e '$name = "security.capability"; $value = pack("V5", 0x02000001, 1 << 14, 0, 0, 0);
  syscall(${SETXATTR}, $ARGV[0], $name, $value, 20, 0) == 0 or die $!'`;

const folder = shared(() => Folder.start());
const machine = shared(() => PageMachine.start(folder().address, 'vault'));
/** It ends with the machine. */
let vault: OwnServer;

beforeAll(async () => {
  await machine().write('/usr/bin/bao', '#!/bin/sh\nexec vault "$@"\n');
  vault = await OwnServer.start(machine().container, folder().address, { port: 8200, program: 'vault' });
  await machine().write('/etc/backup-executor.env', `VAULT_TOKEN=${vault.token}`);
  const settings = [`address: ${vault.address}`, 'provider: file', 'bucket: /var/backups/vault', 'cluster: vault'];
  await machine().write('/etc/backup-executor.yaml', settings.join('\n'));
  await vault.shell(`rm /usr/bin/bao; install /openbao/vault /usr/local/bin; ${SETCAP} /usr/local/bin/vault
    /usr/sbin/useradd --system backup-executor; /usr/sbin/groupadd openbao
    install --directory --owner=backup-executor /var/backups/vault; install -D ${vault.file} /etc/openbao/openbao.hcl
    /usr/local/bin/systemctl start backup-executor.service`);
});

test('UNIT-1: the unit of the rehearsal starts a packaged Vault', async () => {
  const start = '/usr/local/bin/systemctl start backup-executor-rehearse.service';
  expect(await vault.shell(`${start} || true; cat /var/tmp/journal`)).toMatch(/level 2 of 4[^]*the sandbox ran Vault/);
});

test('a rehearsal without that capability, as from the unit of an earlier version, names it', async () => {
  const rehearse = 'env PATH=/usr/local/bin:/usr/bin backup-executor rehearse --config=/etc/backup-executor.yaml';
  const output = await vault.shell(`setpriv --bounding-set=-ipc_lock ${rehearse} 2>&1 || echo "exit $?"`);
  expect(output).toMatch(/Operation not permitted[^]*CapabilityBoundingSet=CAP_IPC_LOCK[^]*exit 44/);
});
