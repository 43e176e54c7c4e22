import { expect, test } from '@jest/globals';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));

test.concurrent.each([
  ['bao', 8200],
  ['vault', 8300],
] as const)(
  'MEMBER-1: a restore names a server of %s that was removed, and waits only for members, also for a sealed one',
  async (program, port) => {
    const start = (offset: number) =>
      OwnServer.startEmpty(machine(), folder().address, { program, port: port + offset, id: `n${offset}` });
    await using leader = await OwnServer.start(machine(), folder().address, { program, port });
    await using member = await start(10);
    await using removed = await start(20);
    for (const server of [member, removed]) {
      await server.shell(`bao operator raft join ${leader.address}`);
      await server.enter('bao operator unseal', leader.keys);
    }
    const hasVoters = () =>
      leader.shell(`test $(bao operator raft autopilot state | grep -cE 'Status: +(voter|leader)') = 3 && echo yes`);
    await until('all three have a vote', hasVoters);
    const file = `/tmp/${program}.snap`;
    await leader.shell(`bao write secret/db value=kept; bao operator raft snapshot save ${file}`);
    const addresses = `--address=${[leader, member, removed].map(({ address }) => address).join()}`;
    const restore = (...flags: string[]) => leader.execute('restore', file, addresses, '--skip-backup', ...flags);

    await removed.restart();
    expect(await restore('--wait=10s')).toEqual({
      exitCode: 42,
      output: expect.stringMatching(
        `${removed.address}: is sealed. The restore waits for it\n[^]*of 3 servers are not back`,
      ),
    });
    await removed.enter('bao operator unseal', leader.keys);
    await until('it has caught up', async () => {
      const { exitCode, output } = await restore('--dry-run');
      return exitCode === 0 && !output.includes(removed.address);
    });

    await leader.shell('bao operator raft remove-peer n20; bao write secret/db value=changed');
    const named = `${removed.address} is not a member of the cluster`;
    await until('the dry run names it', async () => (await restore('--dry-run')).output.includes(named));

    const policy = 'path "sys/storage/raft/snapshot" { capabilities = ["update"] }';
    await leader.shell(
      `echo '${policy}' | bao policy write restore -; bao token create -policy=restore -field=token >${file}.token`,
    );
    expect(await restore('--dry-run', `--token-file=${file}.token`)).toEqual({
      exitCode: 0,
      output: expect.stringMatching(
        program === 'vault' ? named : `${removed.address}: is behind the leader.* was not checked`,
      ),
    });

    expect(await restore('--wait=90s')).toEqual({
      exitCode: 0,
      output: expect.stringMatching(`${named}[^]*sending [^]*2 server\\(s\\) unsealed`),
    });
    expect(await leader.shell('bao read -field=value secret/db')).toBe('kept');
  },
);
