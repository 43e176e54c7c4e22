/** A partial restore beside writers, elections, signals and another run. */
import { expect, test } from '@jest/globals';
import { STANDBYS_SERVE } from '../fake-openbao/facts.ts';
import { SEAL } from '../printed/shell.ts';
import { startSlowProvider } from '../servers/slow-provider.ts';
import { until } from '../servers/until.ts';
import { ended, EXECUTOR_IN_SHELL, sites, UPLOAD } from './site.ts';

const start = sites();
const STEPS = ['trying the merged data', 'backing up the current', 'taking a fresh', UPLOAD, 'waiting for every'];

/** A cluster that has lost the engines `one/` and `two/`. */
async function afterLoss(port: number, members = 1) {
  const site = await start({ port, seal: SEAL, members });
  await site.shell('for name in one two; do bao secrets enable -path=$name kv; bao write $name/db value=kept; done');
  const backup = await site.backUp();
  const lose = () => until('it serves', () => site.shell('bao secrets disable one; bao secrets disable two'));
  await lose();
  // A write waits until a restore is over.
  const has = async (mount: string) => {
    await until('it serves', () => site.shell('bao write secret/probe a=b'));
    return (await site.shell(`bao write ${mount}/probe a=b 2>&1 || :`)).includes('Success');
  };
  return { ...site, lose, has, restore: (name = 'one') => ['restore', backup, `--only=${name}`] };
}

test.concurrent('PARTIAL-2: a write during the upload aborts it, and is lost only with consent', async () => {
  await using site = await afterLoss(8200);
  const kept = await site.interrupted(UPLOAD, 'bao write secret/during value=kept', ...site.restore());
  expect(kept).toEqual(ended(0, /1 entry came .*trying again[^]*No write came up to the last check/));
  expect(await site.shell('bao read -field=value secret/during; bao read -field=value one/db')).toBe('keptkept');

  const write = 'bao write secret/during value=lost; date -u +%FT%T.%3NZ >/tmp/written';
  const lost = await site.interrupted(UPLOAD, write, ...site.restore('two'), '--allow-lost-writes');
  expect(lost).toEqual(ended(0, /UNDONE[^]*NO audit device[^]*up to the last check: 1\. No audit device/));
  expect(lost.output).not.toContain('stay revoked');
  const [, from, to] = /between (\S+Z) and (\S+Z)/.exec(lost.output) ?? [];
  const times = [from, (await site.shell('cat /tmp/written')).trim(), to];
  expect(times.toSorted()).toEqual(times);
  expect(await site.shell('bao read -field=value secret/during')).toBe('kept');

  await site.lose();
  const rotate = 'bao operator rotate; bao write -f sys/rotate/root';
  const rotated = await site.interrupted(UPLOAD, rotate, ...site.restore(), '--allow-lost-writes');
  expect(rotated).toEqual(ended(0, /the keys or the leader have changed[^]*Restored/));
  expect(await site.shell('bao read -field=term sys/key-status')).toBe('2');
});

test.concurrent('PARTIAL-2: a request that runs is waited for, or else is acknowledged within the window', async () => {
  await using provider = await startSlowProvider();
  await using site = await afterLoss(8600, 3);
  await site.shell(`bao auth enable jwt
    echo 'path "sys/storage/raft/snapshot" { capabilities = ["read", "update"] }' | bao policy write old -
    bao token create -policy=old -field=token >/tmp/old-token`);
  // It begins just before the last check. A standby that serves reads would first try it by itself, and write nothing.
  const { address } = site.servers[STANDBYS_SERVE ? 0 : 1] ?? site.servers[0];
  const slowWrite = (seconds: number) =>
    `(bao write -address=${address} auth/jwt/config oidc_discovery_url=${provider.url}/${seconds} &&
      date -u +%FT%T.%3NZ >/tmp/acknowledged) >/dev/null 2>&1 &
    for try in $(seq 50); do bao read -format=raw sys/in-flight-req | grep -q auth/jwt/config && break; done`;
  const stored = () => site.shell('bao read -field=oidc_discovery_url auth/jwt/config');

  const waited = await site.interrupted(UPLOAD, slowWrite(9), ...site.restore());
  expect(waited).toEqual(ended(0, /still run after .*PUT auth\/jwt\/ from .*trying again[^]*and no request ran/));
  expect(await stored()).toBe(`${provider.url}/9`);

  const blind = await site.interrupted(UPLOAD, slowWrite(4), ...site.restore('two'), '--token-file=/tmp/old-token');
  expect(blind).toEqual(ended(0, /NOT checked[^]*sys\/in-flight-req[^]*running requests were not checked/));
  expect(await stored()).toBe(`${provider.url}/9`);
  const [, from, to] = /between (\S+Z) and (\S+Z)/.exec(blind.output) ?? [];
  const times = [from, (await site.shell('cat /tmp/acknowledged')).trim(), to];
  expect(times.toSorted()).toEqual(times);
});

test.concurrent('a run that is killed at any step leaves the cluster as it was or as planned', async () => {
  await using site = await afterLoss(8300);
  for (const step of STEPS) {
    expect((await site.interrupted(step, 'kill -KILL $EXECUTOR_PID', ...site.restore())).exitCode).toBe(137);
    expect([step, await site.has('one')]).toEqual([step, step === STEPS.at(-1)]);
  }
  const stop = (step: string) => site.interrupted(step, 'kill $EXECUTOR_PID', ...site.restore('two'));
  expect(await stop(UPLOAD)).toEqual(ended(3, /nothing was restored/));
  expect(await site.has('two')).toBe(false);
  expect(await stop('waiting for every')).toEqual(ended(3, /either as it was or as planned/));
  await site.has('one');
  expect(await site.execute(...site.restore('two'), '--dry-run')).toEqual(ended(0, /Nothing to restore/));
  expect(await site.shell('ls /tmp')).not.toContain('snapshot-');
});

test.concurrent('a leader change at any step ends as planned', async () => {
  await using site = await afterLoss(8400, 3);
  for (const step of STEPS) {
    const run = await site.interrupted(step, 'bao operator step-down; sleep 1', ...site.restore());
    expect([step, run]).toEqual([step, ended(0, /Restored: 1 secrets engine/)]);
    const [, standbys = ''] = /Restart these standbys([^]*?)note:/.exec(run.output) ?? [];
    if (standbys.includes(site.servers[0].address)) await site.servers[0].restart();
    expect(await site.has('one')).toBe(true);
    await site.lose();
  }
});

test.concurrent('PARTIAL-10: a run without a result names the standbys, and so does the dry run after it', async () => {
  await using site = await afterLoss(8700, 3);
  const named = (output: string) => output.includes('Restart each standby');
  const stopped = await site.interrupted('waiting for every', 'kill $EXECUTOR_PID', ...site.restore());
  await site.has('one');
  const dry = await site.execute(...site.restore(), '--dry-run');
  const whole = await site.interrupted('waiting for every', 'kill $EXECUTOR_PID', ...site.restore().slice(0, 2));
  expect([stopped, dry, whole]).toEqual([
    ended(3, /either as/),
    ended(0, /Nothing to restore/),
    ended(3, /To undo|replaced/),
  ]);
  // Before 2.5 a standby serves nothing, and needs no restart.
  expect([stopped, dry, whole].map(({ output }) => named(output))).toEqual(Array(3).fill(STANDBYS_SERVE));
});

test.concurrent('of two runs at once, neither undoes the other', async () => {
  await using site = await afterLoss(8500);
  const other = `${EXECUTOR_IN_SHELL} ${site.restore('two').join(' ')} >/dev/null 2>&1`;
  const run = await site.interrupted('sending', other, ...site.restore(), '--allow-lost-writes');
  expect(run).toEqual(ended(0, /another restore has run[^]*Restored/));
  expect([await site.has('one'), await site.has('two')]).toEqual([true, true]);

  await site.lose();
  const runs = await Promise.all(['one', 'two'].map((name) => site.execute(...site.restore(name))));
  const said = async (name: string) => ((await site.has(name)) ? /^Restored/m : /nothing was restored/);
  expect(runs[0]?.output).toMatch(await said('one'));
  expect(runs[1]?.output).toMatch(await said('two'));
  expect(runs.map(({ exitCode }) => exitCode)).toContain(0);
});
