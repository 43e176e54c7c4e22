/** On real servers: which changes raise an alarm, what its offer lists, and that the printed commands end it. */
import { readdir } from 'node:fs/promises';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import type { LossList } from '../../src/api/losses.ts';
import type { ExecutorReport } from '../../src/api/report.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { sleep } from '../../src/base/time.ts';
import { isOlder } from '../../src/base/version.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer, type OwnServerOptions } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao'], [folder().address]));

const seal = `seal "static" { current_key_id = "k1", current_key = "${'1'.repeat(64)}" }`;
const start = (options: OwnServerOptions) => OwnServer.start(machine(), folder().address, options);
const storeOf = (cluster: string) => ['--provider=file', `--bucket=${folder().address}`, `--cluster=${cluster}`];
const repeat = (count: number, command: string): string => `for n in $(seq ${count}); do ${command} >/dev/null; done`;
const enableKv2 = (path: string): string =>
  `bao secrets enable -path=${path} kv-v2; until bao read ${path}/config; do sleep 0.2; done`;
const kv2With = (path: string, secrets: number): string =>
  `${enableKv2(path)}; ${repeat(secrets, `bao kv put ${path}/s$n v=$n`)}`;

async function reportOf(server: OwnServer, ...args: string[]): Promise<ExecutorReport> {
  const { output } = await server.execute(...args, '--output=json');
  return JSON.parse(/^\{$[^]*^\}$/m.exec(output)?.[0] ?? output) as ExecutorReport;
}

async function backUp(server: OwnServer, cluster: string, ...flags: string[]) {
  const report = await reportOf(server, 'backup', ...storeOf(cluster), ...flags);
  expect(report.failure).toBeUndefined();
  const { key = '' } = report.backup ?? {};
  return { ...report, key, id: shortId(key) };
}

/** The arguments of the commands in an output that begin with these words. */
function printed(output: string, begins: string): string[][] {
  const lines = output.split('\n').map((line) => line.trim());
  return lines.filter((line) => line.startsWith(`backup-executor ${begins}`)).map((line) => line.split(' ').slice(1));
}

/** The number of losses that are not those of an auth method or a namespace, which raise no alarm. */
const ofEngines = ({ losses = [] }: LossList = {}): number =>
  losses.filter(({ what }) => !/^the (auth method|namespace) /.test(what)).length;

const dryRun = (server: OwnServer, cluster: string) => server.execute('restore', '--dry-run', ...storeOf(cluster));

/** It ends with the machine. */
let server: OwnServer;
beforeAll(async () => {
  server = await start({ port: 8200, seal });
  await server.shell(repeat(20, 'bao write secret/s$n v=$n'));
});

describe('HISTORY-1, RET-7, RET-11: between two backups', () => {
  const otpRole = 'bao write ssh/roles/otp key_type=otp default_user=u cidr_list=127.0.0.0/8';
  test.each([
    ['an engine with three secrets is removed', kv2With('three', 3), 'bao secrets disable three', true],
    ['two of three secrets are deleted', kv2With('two', 3), repeat(2, 'bao kv metadata delete two/s$n'), true],
    ['an engine is emptied', kv2With('emptied', 3), repeat(3, 'bao kv metadata delete emptied/s$n'), true],
    [
      'the only secret of a KV 1 engine is deleted',
      'bao secrets enable -path=only kv; bao write only/s v=1',
      'bao delete only/s',
      true,
    ],
    [
      'all versions are destroyed',
      `${enableKv2('old')}; ${repeat(6, 'bao kv put old/s v=$n')}`,
      'bao kv destroy -versions=1,2,3,4,5,6 old/s',
      true,
    ],
    [
      'a namespace with a secret is deleted',
      'bao namespace create team; bao secrets enable -namespace=team kv; bao write -namespace=team kv/s v=1',
      'bao namespace delete team; while bao namespace lookup team; do sleep 0.2; done',
      true,
    ],
    [
      'a CA with a role loses its key',
      'bao secrets enable pki; bao write pki/root/generate/internal common_name=ca key_type=ec; ' +
        'bao write -f pki/roles/a',
      'bao delete pki/root',
      true,
    ],
    [
      'an SSH CA with a role loses its key',
      'bao secrets enable -path=hosts ssh; bao write hosts/config/ca key_type=ssh-ed25519; ' +
        'bao write hosts/roles/a key_type=ca allow_host_certificates=true',
      'bao delete hosts/config/ca',
      true,
    ],
    [
      'one of two transit keys is deleted',
      `bao secrets enable -path=pair transit; ${repeat(2, 'bao write -f pair/keys/k$n')}`,
      'bao write pair/keys/k1/config deletion_allowed=true; bao delete pair/keys/k1',
      true,
    ],
    [
      'a transit key is deleted and another is created',
      'bao secrets enable -path=swap transit; bao write -f swap/keys/cards',
      'bao write swap/keys/cards/config deletion_allowed=true; bao delete swap/keys/cards; bao write -f swap/keys/new',
      true,
    ],
    [
      'a root CA is generated again',
      'bao secrets enable -path=again pki; bao write again/root/generate/internal common_name=ca key_type=ec',
      'bao delete again/root; bao write again/root/generate/internal common_name=ca key_type=ec',
      true,
    ],
    [
      'all entities and groups are deleted',
      repeat(4, 'bao write identity/entity name=e$n; bao write identity/group name=g$n'),
      repeat(4, 'bao delete identity/entity/name/e$n; bao delete identity/group/name/g$n'),
      true,
    ],
    [
      'a namespace with one login is deleted',
      'bao namespace create stray; export BAO_NAMESPACE=stray; bao auth enable userpass; ' +
        'bao write auth/userpass/users/u password=p; bao write auth/userpass/login/u password=p',
      'bao namespace delete stray; while bao namespace lookup stray; do sleep 0.2; done',
      false,
    ],
    ['an engine that never had a secret is removed', enableKv2('unused'), 'bao secrets disable unused', false],
    [
      'an empty namespace is deleted',
      'bao namespace create empty',
      'bao namespace delete empty; while bao namespace lookup empty; do sleep 0.2; done',
      false,
    ],
    [
      'AppRole secret IDs are used up',
      'bao auth enable approle; bao write auth/approle/role/app secret_id_num_uses=1; for n in $(seq 70); ' +
        'do bao write -f -field=secret_id auth/approle/role/app/secret-id; echo; done >/var/tmp/ids',
      'role=$(bao read -field=role_id auth/approle/role/app/role-id); for id in $(cat /var/tmp/ids); ' +
        'do bao write auth/approle/login role_id=$role secret_id=$id >/dev/null; done',
      false,
    ],
    [
      'one-time passwords of SSH expire',
      `bao secrets enable ssh; ${otpRole}; ${repeat(6, 'bao write ssh/creds/otp ip=127.0.0.1')}`,
      'bao lease revoke -sync -prefix ssh/creds',
      false,
    ],
  ])('%s', async (what, before, change, isLoss) => {
    const plain = what.replaceAll(' ', '-').toLowerCase();
    const routine = `keep-${what.replaceAll(' ', '-').toLowerCase()}`;
    const backUpBoth = async () => [await backUp(server, plain), await backUp(server, routine, '--keep-lost-for=30d')];
    await server.shell(before);
    await backUpBoth();
    await server.shell(change);
    const [without, withSetting] = await backUpBoth();
    expect([ofEngines(without?.held), (await dryRun(server, plain)).exitCode]).toEqual(isLoss ? [1, 2] : [0, 0]);
    expect([withSetting?.held, (await dryRun(server, routine)).exitCode]).toEqual([undefined, 0]);
    expect(ofEngines(withSetting?.keptLosses)).toBe(isLoss ? 1 : 0);
  });
});

test.each([
  [
    'auth method',
    'bao auth enable userpass; bao write auth/userpass/users/ann password=p',
    'bao auth disable userpass',
  ],
  [
    'namespace',
    'bao namespace create rules',
    'bao namespace delete rules; while bao namespace lookup rules; do sleep 0.2; done',
  ],
])('RET-9: the last backup with a lost %s stays for 30 days, without an alarm', async (what, before, change) => {
  const cluster = `lost-${what.replace(' ', '-')}`;
  await server.shell(before);
  const good = await backUp(server, cluster);
  await server.shell(change);
  await backUp(server, cluster, '--max-count=1');
  const { held, keptLosses, inventory } = await backUp(server, cluster, '--max-count=1');
  expect([held, inventory?.oldest, (await dryRun(server, cluster)).exitCode]).toEqual([undefined, good.key, 0]);
  expect(keptLosses?.losses).toMatchObject([{ what: expect.stringContaining(what), backup: good.id }]);
  expect(Date.parse(keptLosses?.losses?.[0]?.until ?? '') - Date.now()).toBeGreaterThan(29.9 * 24 * 3_600_000);
});

test('RET-12: neither the setting of prune nor that of one backup releases the last backup before a loss', async () => {
  await server.shell('bao auth enable -path=gone userpass; bao write auth/gone/users/ann password=p');
  await server.shell(`bao secrets enable -path=dated transit; ${repeat(2, 'bao write -f dated/keys/k$n')}`);
  const withMethod = await backUp(server, 'dated');
  await server.shell('bao auth disable gone');
  const withKey = await backUp(server, 'dated', '--keep-lost-for=90d');
  await server.shell('bao write dated/keys/k1/config deletion_allowed=true; bao delete dated/keys/k1');
  for (let run = 0; run < 2; run += 1) await backUp(server, 'dated');
  const pruned = await reportOf(server, 'prune', '--max-count=1', '--keep-lost-for=1ms', ...storeOf('dated'));
  expect([pruned.held?.lastGood, pruned.keptLosses]).toEqual([withKey.key, withKey.keptLosses]);
  const { keptLosses, inventory } = await backUp(server, 'dated', '--max-count=1', '--keep-lost-for=1h');
  expect(keptLosses?.losses).toContainEqual(withKey.keptLosses?.losses?.[0]);
  expect(inventory).toMatchObject({ count: 3, oldest: withMethod.key });
  expect(await server.execute('prune', '--max-count=1', '--keep-lost-for=999999999d', ...storeOf('dated'))).toEqual({
    exitCode: 2,
    output: expect.stringContaining('--keep-lost-for: "999999999d" is too long: write at most 106751d'),
  });
});

test('RET-11: a lost mapping of an external key raises an alarm, where the server has external keys', async () => {
  const config = 'sys/external-keys/configs/hsm';
  const keys = repeat(2, `bao write ${config}/keys/k$n name=k$n verify=false`);
  const create = `bao write ${config} plugin=transit verify=false; ${keys}`;
  if (isOlder(VERSIONS.openbao, '2.7.0')) return expect(server.shell(create)).rejects.toThrow('unsupported path');
  await server.shell(create);
  const good = await backUp(server, 'external');
  await server.shell(`bao delete ${config}/keys/k1; bao write ${config}/keys/k3 name=k3 verify=false`);
  expect(await backUp(server, 'external', '--max-count=1')).toMatchObject({
    held: {
      losses: [{ what: expect.stringContaining('1 of the 2 keys of the list of external keys'), backup: good.id }],
    },
    inventory: { oldest: good.key },
  });
});

test('RET-9: if the last backup with a lost auth method is damaged, the one before it stays', async () => {
  await server.shell('bao auth enable -path=rotten userpass; bao write auth/rotten/users/ann password=p');
  const sound = await backUp(server, 'rotten');
  const last = await backUp(server, 'rotten');
  await server.shell('bao auth disable rotten');
  await backUp(server, 'rotten');
  await server.shell(`printf rot | dd of=${folder().address}/${last.key} bs=1 seek=500 conv=notrunc`);
  await backUp(server, 'rotten', '--max-count=1');
  expect((await backUp(server, 'rotten', '--max-count=1')).inventory?.oldest).toBe(sound.key);
  expect((await server.execute('verify', sound.id, ...storeOf('rotten'))).exitCode).toBe(0);
});

test.each([
  ['destroyed', 'bao kv destroy -versions=1,2,3,4 destroyed/s'],
  ['limited', 'bao write limited/config max_versions=2; bao kv put limited/s v=7'],
])('HISTORY-1: old versions that are %s keep their backup, and raise no alarm', async (path, change) => {
  await server.shell(`${enableKv2(path)}; ${repeat(6, `bao kv put ${path}/s v=$n`)}`);
  const good = await backUp(server, path);
  await server.shell(change);
  const { held, inventory } = await backUp(server, path, '--max-count=1');
  expect([held, inventory?.count]).toEqual([undefined, 2]);
  expect(await dryRun(server, path)).toMatchObject({
    exitCode: 0,
    output: expect.stringMatching(`latest lacks 4 of the 6 versions .* last in backup ${good.id}`),
  });
});

test('HISTORY-1: a restore from before an upgrade to KV version 2 raises no alarm', async () => {
  await server.shell(`bao secrets enable -path=upgraded kv; ${repeat(2, 'bao write upgraded/s$n v=$n')}`);
  const before = await backUp(server, 'upgraded');
  await server.shell('bao kv enable-versioning upgraded; until bao kv get upgraded/s1; do sleep 0.2; done');
  await backUp(server, 'upgraded');
  expect((await server.execute('restore', before.id, ...storeOf('upgraded'))).exitCode).toBe(0);
  expect((await backUp(server, 'upgraded')).held).toBeUndefined();
});

test('RET-7: with keepLostFor, the loss of the only engine raises an alarm', async () => {
  await using small = await start({ port: 8250, seal });
  await small.shell('bao write secret/db value=1');
  const good = await backUp(small, 'small', '--keep-lost-for=30d');
  await small.shell('bao secrets disable secret');
  expect((await backUp(small, 'small', '--keep-lost-for=30d')).held).toMatchObject({ lastGood: good.key });
  expect((await dryRun(small, 'small')).exitCode).toBe(2);
});

test('HISTORY-2: of two losses in a night both are listed, compare names their paths, and after a recovery the printed command ends the break', async () => {
  await server.shell(`${kv2With('branch', 4)}; bao secrets enable transit; bao write -f transit/keys/orders`);
  const good = await backUp(server, 'night');
  await server.shell('bao secrets disable branch; bao secrets disable transit');
  const { output } = await server.execute('backup', '--quiet', ...storeOf('night'));
  expect(output.match(/^ {2}- .*/gm)).toEqual([
    expect.stringMatching(`the KV 2 engine with 4 secrets .*, last in backup ${good.id}`),
    expect.stringMatching(`the transit engine with 1 key .*, last in backup ${good.id}`),
  ]);
  const [compare = []] = printed(output, 'compare');
  const compared = await server.execute(...compare.map((word) => word.replace('=FILE', `=${server.file}`)));
  expect(compared.output).toMatch(/- .*branch\/[^]*- .*transit\//);

  const flags = ['--recursive', '--yes', `--seal-file=${server.file}`, ...storeOf('night')];
  const recovered = await server.execute('recover', 'branch/', ...flags);
  expect(recovered.output.match(/^warning: .*engine/gm)).toHaveLength(1);
  expect(recovered).toMatchObject({
    exitCode: 0,
    output: expect.stringContaining('- the transit engine with 1 key'),
  });
  const [accept = []] = printed(recovered.output, 'backup');
  expect(await reportOf(server, ...accept)).not.toHaveProperty('held');
  expect((await dryRun(server, 'night')).exitCode).toBe(0);
});

test('HISTORY-2: for an engine that shrank, changed and went, the advised backup has the current password', async () => {
  await server.shell(kv2With('shrunk', 5));
  const largest = await backUp(server, 'shrunk', '--max-count=2');
  await server.shell('bao kv metadata delete shrunk/s5; bao kv put shrunk/s1 v=current');
  const last = await backUp(server, 'shrunk', '--max-count=2');
  await server.shell('bao secrets disable shrunk');
  const { output } = await server.execute('backup', '--max-count=2', ...storeOf('shrunk'));
  expect(output).toContain(`UTC (the older ${largest.id} has 1 secret more)`);

  const advised = /last in backup (\w+)/.exec(output)?.[1];
  expect(advised).toBe(last.id);
  const flags = ['--recursive', '--yes', `--backup=${advised}`, `--seal-file=${server.file}`, ...storeOf('shrunk')];
  expect((await server.execute('recover', 'shrunk/', ...flags)).exitCode).toBe(0);
  expect(await server.shell('bao kv get -field=v shrunk/s1')).toBe('current');
  expect(await server.shell('bao kv list shrunk')).not.toContain('s5');
});

test('HISTORY-2: the acceptance of a backup that retention has deleted is needed only once', async () => {
  const night = (...flags: string[]) => backUp(server, 'late', '--max-count=2', '--keep-monthly=12', ...flags);
  await server.shell(kv2With('late', 2));
  await night();
  await server.shell('bao secrets disable late');
  const first = await night();
  await night();
  await night();
  expect((await server.execute('list', '--quiet', ...storeOf('late'))).output).not.toContain(first.key);
  expect((await night(`--accepted-backup=${first.key}`)).held).toBeUndefined();
  expect((await night()).held).toBeUndefined();
  const withId = await server.execute(
    'backup',
    '--kind=scheduled',
    `--accepted-backup=${first.id}`,
    ...storeOf('late'),
  );
  expect(withId.output).not.toContain('accepts nothing');
});

test('HISTORY-2: after one secret is recovered, the offer says that it is back, and the printed command ends the break', async () => {
  await server.shell(kv2With('single', 1));
  await backUp(server, 'single');
  await server.shell('bao kv metadata delete single/s1');
  await backUp(server, 'single');
  const flags = ['--to=single/s1', '--yes', `--seal-file=${server.file}`, ...storeOf('single')];
  const [accept = []] = printed((await server.execute('recover', 'single/s1', ...flags)).output, 'backup');
  expect((await backUp(server, 'single')).held?.losses).toMatchObject([
    { what: expect.stringContaining('has 1 secret again') },
  ]);
  expect(await reportOf(server, ...accept)).not.toHaveProperty('held');
});

test('HISTORY-2, HISTORY-3: a refused dry run prints dry runs, and a scripted restore of the lost KV 1 engine ends the break', async () => {
  await server.shell(`bao secrets enable -path=apps kv; ${repeat(3, 'bao write apps/s$n v=$n')}`);
  const good = await backUp(server, 'script');
  await server.shell('bao secrets disable apps');
  await backUp(server, 'script');
  const commands = printed((await dryRun(server, 'script')).output, 'restore');
  for (const command of commands)
    expect(await server.execute(...command)).toMatchObject({
      exitCode: 0,
      output: expect.stringContaining('Dry run'),
    });
  expect(commands).toHaveLength(2);
  expect(await server.shell('bao secrets list')).not.toContain('apps/');

  expect((await server.execute('restore', good.id, ...storeOf('script'))).exitCode).toBe(0);
  expect((await backUp(server, 'script')).held).toBeUndefined();

  // The order that the manual gives for scripts.
  await server.shell('bao secrets disable apps');
  await backUp(server, 'script', '--kind=pre-restore');
  expect((await server.execute('restore', 'latest', ...storeOf('script'))).exitCode).toBe(0);
  expect(await server.shell('bao read -field=v apps/s3')).toBe('3');
  expect((await backUp(server, 'script')).held).toBeUndefined();
});

test('RET-7: with keepLostFor the last good backup outlasts the limits for that long, in a copy too', async () => {
  const copy = `${folder().address}/offsite`;
  await server.shell(
    `${kv2With('short', 2)}; mkdir ${copy}; printf 'provider: file\\nbucket: ${copy}\\nmax-count: 1' >${copy}.yaml`,
  );
  const night = async (): Promise<string> => {
    const { key, held } = await backUp(server, 'routine', '--max-count=1', '--keep-lost-for=20s');
    expect([held, (await server.execute('copy', `--to=${copy}.yaml`, ...storeOf('routine'))).exitCode]).toEqual([
      undefined,
      0,
    ]);
    return key.split('/').at(-1) ?? '';
  };
  const good = await night();
  const isKept = (): Promise<boolean[]> =>
    Promise.all(
      [folder().address, copy].map(async (path) => (await readdir(`${path}/default/routine`)).includes(good)),
    );
  await server.shell('bao secrets disable short');
  await night();
  const end = Date.now() + 20_000;
  await night();
  expect(await isKept()).toEqual([true, true]);
  await sleep(end - Date.now());
  await night();
  expect(await isKept()).toEqual([false, false]);
});

test('HISTORY-4: a clone that has grown is not latest for production, and deletes none of its backups', async () => {
  const own = [await backUp(server, 'clone'), await backUp(server, 'clone')];
  await using clone = await start({ port: 8300, id: 'clone-1', seal });
  expect((await clone.execute('restore', '--test', ...storeOf('clone'))).exitCode).toBe(0);
  clone.token = server.token;
  await clone.restart();
  await using second = await OwnServer.startEmpty(machine(), folder().address, {
    port: 8310,
    id: 'clone-2',
    seal,
  });
  await until('the second server has joined', () => second.shell(`bao operator raft join ${clone.address}`));
  await until('it is a member', () => clone.shell('bao operator raft list-peers | grep clone-2'));
  for (let run = 0; run < 3; run += 1) expect((await backUp(clone, 'clone', '--max-count=1')).held).toBeUndefined();

  const { verdict, failure } = await reportOf(server, 'restore', '--dry-run', ...storeOf('clone'));
  expect([failure?.exitCode, verdict?.candidates?.map(({ servers }) => servers)]).toEqual([
    2,
    [['clone-1', 'clone-2'], ['one']],
  ]);
  await using rebuilt = await start({ port: 8320, id: 'rebuilt', seal });
  const rebuild = await reportOf(rebuilt, 'restore', '--take-over', ...storeOf('clone'));
  expect([rebuild.failure?.exitCode, rebuild.verdict?.candidates]).toEqual([2, verdict?.candidates]);
  expect((await server.execute('restore', own[0]?.id ?? '', '--test', ...storeOf('clone'))).exitCode).toBe(2);
  expect((await server.execute('prune', '--max-count=1', ...storeOf('clone'))).exitCode).toBe(0);
  const { output } = await server.execute('list', '--quiet', ...storeOf('clone'));
  expect(output.trim().split('\n').slice(0, -1)).toEqual(own.map(({ key }) => key));
});

test('HISTORY-5: a take-over holds although the key holders unseal only after the restore has given up', async () => {
  await using lost = await start({ port: 8400, shares: [2, 3] });
  await lost.shell('bao write secret/db value=kept');
  await backUp(lost, 'shamir');
  await using rebuilt = await start({ port: 8410, id: 'two', shares: [2, 3] });
  const flags = ['--force', '--take-over', '--wait=3s', ...storeOf('shamir')];
  expect((await rebuilt.execute('restore', ...flags)).exitCode).toBe(42);
  await rebuilt.restart();
  await rebuilt.enter('bao operator unseal', lost.keys);
  rebuilt.token = lost.token;
  expect(await until('it is active', () => rebuilt.shell('bao read -field=value secret/db'))).toBe('kept');
  expect((await backUp(rebuilt, 'shamir')).held).toBeUndefined();
  expect((await dryRun(rebuilt, 'shamir')).exitCode).toBe(0);
});
