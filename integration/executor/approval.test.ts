/** Each command names a control group that holds its request back, asks for one approval only, and changes nothing. */
import { beforeAll, describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { isOlder } from '../../src/base/version.ts';
import { ended, type Site, sites } from '../partial/site.ts';
import { SEAL } from '../printed/shell.ts';
import { shared } from '../servers/shared.ts';

const SNAPSHOT = 'sys/storage/raft/snapshot';
const start = sites();

/** A token that may do everything, and needs an approval for one operation on one path. */
async function tokenHeldAt(site: Site, path: string, operation: string, ttl = 'ttl = "1m"'): Promise<string> {
  const all = 'capabilities = ["create", "read", "update", "delete", "list", "sudo"]';
  const identity = 'identity = { group_names = ["admins"], approvals = 1 }';
  const factor = `factor "second" { controlled_capabilities = ${operation}, ${identity} }`;
  const policy = `path "*" { ${all} }\npath "${path}" { ${all}\ncontrol_group = { ${ttl}\n${factor} } }`;
  const script = `echo '${policy}' | bao policy write held - >/dev/null; bao token create -policy=held -field=token`;
  return (await site.shell(script)).trim();
}

if (isOlder(VERSIONS.openbao, '2.7.0')) {
  test('this version has no control groups', async () => {
    await using site = await start({ port: 8200, seal: SEAL });
    await expect(tokenHeldAt(site, SNAPSHOT, '["read"]')).rejects.toThrow('control_group');
  });
} else {
  describe('with a control group', () => {
    const site = shared(() => start({ port: 8200, seal: SEAL, members: 2 }));
    let key = '';
    beforeAll(async () => {
      await site().shell(`bao secrets enable -path=shop kv; bao write shop/db value=old
      bao secrets enable -path=gone kv; bao write gone/db value=old`);
      key = await site().backUp();
      await site().shell('bao delete shop/db; bao secrets disable gone');
    });

    /** Runs a command with a token, and expects that it changes nothing. */
    async function runHeld(command: string, member: number, BAO_TOKEN: string) {
      const address = site().servers[member]?.address ?? '';
      const env = { BAO_TOKEN, VAULT_TOKEN: BAO_TOKEN, BAO_ADDR: address, VAULT_ADDR: address };
      const run = await site().type(`backup-executor ${command.replace('KEY', key)}`, env);
      expect(await site().shell('bao secrets list; bao read shop/db || true')).not.toMatch(/gone\/|value +old/);
      return run;
    }

    const HELD: [command: string, member: number, path: string, operation: string][] = [
      ['backup', 0, SNAPSHOT, '["read"]'],
      ['restore KEY --yes', 0, SNAPSHOT, '["update"]'],
      ['restore KEY --only=gone --yes', 0, SNAPSHOT, '["update"]'],
      ['recover shop/db --to=shop/db --yes', 0, 'shop/db', '["create", "update"]'],
      ['recover shop/db --to=shop/db --yes', 1, 'shop/db', '["create", "update"]'],
      ['recover shop/db --to=shop/db --yes', 1, 'shop/db', '["read"]'],
    ];
    const exitCodeOf = (command: string): number => (command.startsWith('restore') ? 41 : 15);

    test.each(HELD)('%s at member %d, with %s held for %s', async (command, member, path, operation) => {
      const run = await runHeld(command, member, await tokenHeldAt(site(), path, operation));
      expect(run).toMatchObject(ended(exitCodeOf(command), /was not carried out, and awaits approval/));
      expect(new Set(run.output.match(/accessor \S+?\)/g)).size).toBe(1);
    });

    test.each(HELD)('without ttl: %s at member %d, with %s held for %s', async (command, member, path, operation) => {
      const run = await runHeld(command, member, await tokenHeldAt(site(), path, operation, ''));
      expect(run).toMatchObject(ended(exitCodeOf(command), /a control group/));
    });
  });
}
