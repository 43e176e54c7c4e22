/** What a partial restore means for `latest`, for alarms and for retention. */
import { expect, test } from '@jest/globals';
import type { ExecutorReport } from '../../src/api/report.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { SEAL } from '../printed/shell.ts';
import { until } from '../servers/until.ts';
import { ended, type Site, sites } from './site.ts';

const start = sites();
const repeat = (count: number, command: string): string => `for n in $(seq ${count}); do ${command} >/dev/null; done`;
const ROLES = `bao auth enable approle; ${repeat(60, 'bao write -f auth/approle/role/r$n token_ttl=1h')}`;

async function reportOf(site: Site, ...args: string[]): Promise<ExecutorReport> {
  const { output } = await site.execute(...args, '--output=json');
  return JSON.parse(/^\{$[^]*^\}$/m.exec(output)?.[0] ?? output) as ExecutorReport;
}

/** Makes a backup under the tightest limit. */
const night = (site: Site) => reportOf(site, 'backup', '--max-count=1');
const listed = async (site: Site) => (await site.execute('list')).output;

test.concurrent('HISTORY-7, RET-11: an alarm outlasts a partial return, and its backup the alarm', async () => {
  await using site = await start({ port: 8200, seal: SEAL });
  await site.shell(`${ROLES}; bao secrets enable -path=app kv; ${repeat(3, 'bao write app/s$n v=$n')}`);
  const good = await site.backUp();
  await site.shell('bao auth disable approle; bao secrets disable app');
  expect((await night(site)).held?.losses?.map(({ what }) => what)).toContainEqual(
    expect.stringMatching(/auth method/),
  );

  expect(await site.execute('restore', good, '--only=app')).toEqual(ended(0, /an alarm stays open/));
  expect((await night(site)).held?.lastGood).toBe(good);

  const { output } = await site.execute('restore', good, '--only=auth/approle');
  expect(output).toMatch(/which is now latest\n {2}to undo/);
  expect(await site.shell('bao read -field=token_ttl auth/approle/role/r60')).toBe('3600');
  await night(site);
  expect(await night(site)).not.toHaveProperty('held');
  expect(await listed(site)).toContain(good);
  expect(await site.execute('prune', good, '--yes')).toEqual(ended(2, /from just before a loss, and stays until/));
});

test.concurrent('HISTORY-7: a restore from an older backup names the newer one, which keeps its alarm', async () => {
  await using site = await start({ port: 8210, seal: SEAL });
  await site.shell('bao secrets enable transit; bao write -f transit/keys/cards');
  const monday = await site.backUp();
  await site.shell('bao write -f transit/keys/cards/rotate');
  const encrypted = await site.shell('bao write -field=ciphertext transit/encrypt/cards plaintext=aGVsbG8=');
  const tuesday = await site.backUp();
  await site.shell('bao secrets disable transit');
  await site.backUp();

  const warned = new RegExp(`newer backup ${shortId(tuesday)} has transit/[^]*an alarm stays open`);
  expect(await site.execute('restore', monday, '--only-missing')).toEqual(ended(0, warned));
  await night(site);
  expect((await night(site)).held?.lastGood).toBe(tuesday);

  expect(await site.execute('restore', tuesday, '--only=transit')).toEqual(ended(41, /--reset/));
  expect(await site.execute('restore', tuesday, '--reset=transit')).toEqual(ended(0, /now latest/));
  expect(await site.shell(`bao write -field=plaintext transit/decrypt/cards ciphertext=${encrypted}`)).toBe('aGVsbG8=');
  expect(await night(site)).not.toHaveProperty('held');
});

test.concurrent('PARTIAL-6: latest has what a partial restore has put right, and junk raises no alarm', async () => {
  await using site = await start({ port: 8220, seal: SEAL });
  await site.shell('bao secrets enable -path=app kv; bao write app/db password=right');
  const monday = await site.backUp();
  await site.shell(`bao write app/db password=wrong; ${repeat(60, 'bao write app/junk$n v=$n')}`);
  const tuesday = await site.backUp();
  const { partial } = await reportOf(site, 'restore', monday, '--reset=app');
  const { verdict, held, keptLosses, inventory } = await reportOf(site, 'list');
  expect([verdict?.latest, held, keptLosses, inventory?.count]).toEqual([
    partial?.closingBackup,
    undefined,
    undefined,
    4,
  ]);

  expect((await site.execute('restore', 'latest')).exitCode).toBe(0);
  expect(await site.shell('bao read -field=password app/db')).toBe('right');
  expect(await night(site)).not.toHaveProperty('held');
  expect(await listed(site)).not.toContain(tuesday);
});

test.concurrent('PARTIAL-6: a loss that is repaired on the same day raises no alarm', async () => {
  await using site = await start({ port: 8230, seal: SEAL });
  await site.shell(`${ROLES}; bao secrets enable -path=app kv; bao write app/db password=right`);
  const good = await site.backUp();
  await site.shell('bao auth disable approle; bao secrets disable app');
  expect((await site.execute('restore', good, '--only-missing')).exitCode).toBe(0);
  expect((await site.execute('list', '--max-count=1')).output).not.toMatch(/held|lacks|to be deleted/);
  expect(await night(site)).not.toHaveProperty('held');
  expect(await listed(site)).toContain(good);
});

test.concurrent('PARTIAL-6: the restore of a clone stores no backup that could become latest', async () => {
  await using site = await start({ port: 8240, seal: SEAL });
  await using clone = await start({ port: 8250, id: 'clone', seal: SEAL });
  await site.shell('bao secrets enable -path=app kv; bao write app/db password=right');
  const good = await site.backUp();
  expect((await clone.execute('restore', good, '--test', '--cluster=bao-8240')).exitCode).toBe(0);
  clone.servers[0].token = site.servers[0].token;
  await clone.servers[0].restart();
  await until('the clone serves', () => clone.shell('bao secrets disable app'));
  const run = await clone.execute('restore', good, '--only=app', '--cluster=bao-8240');
  expect(run).toEqual(ended(0, /have not made the newest backup.* make a backup now/));
  expect((await reportOf(site, 'list')).verdict?.latest).toBe(good);
});

test.concurrent('RET-10: prune deletes a named backup, and monitoring takes that for no loss', async () => {
  await using site = await start({ port: 8260, seal: SEAL });
  const metrics = '--metrics-file=/var/tmp/named.prom';
  await site.execute('backup', metrics);
  const unwanted = await site.backUp();
  const pinned = await site.backUp();
  const { backup: newest } = await reportOf(site, 'backup', metrics, '--max-count=9');
  expect(await site.execute('prune', unwanted)).toEqual(ended(2, /no terminal to ask on/));
  expect(await site.execute('prune', newest?.key ?? '', '--yes')).toEqual(ended(2, /it is the newest/));
  expect(await site.execute('prune', pinned, `--pin=${pinned}`, '--yes')).toEqual(ended(2, /it is pinned/));
  expect(await site.execute('prune', shortId(unwanted), '--yes')).toEqual(ended(0, /^deleted/));
  expect((await reportOf(site, 'backup', metrics, '--max-count=9')).inventory).toMatchObject({ count: 4, pruned: 1 });
  expect(await listed(site)).not.toContain(unwanted);
  expect(await site.shell('cat /var/tmp/named.prom')).not.toMatch(/^\w*last_loss\S* [1-9]/m);
});
