import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { sleep } from '../../src/base/time.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

const sealKey = '60'.repeat(32);
const folder = shared(() => Folder.start());
const live = shared(() => OpenBaoServer.start({ nodes: 3, sealKey }));
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao'], [folder().address]));
const at = (name: string): string => join(folder().address, name);
const staticSeal = (id: string, key: string, more = ''): string =>
  `seal "static" { current_key_id = "${id}", current_key = "${key}" ${more} }\n`;

/** The executor and bao know only a standby, unless they make a backup. */
async function envAt(role: 'active' | 'standby'): Promise<Record<string, string>> {
  const leader = await live().leader();
  const node = role === 'active' ? leader : live().nodes.find((each) => each !== leader);
  return {
    PATH: '/openbao:/usr/bin',
    BAO_ADDR: node?.addressForContainers() ?? '',
    BAO_TOKEN: await live().adminToken(),
    BACKUP_PROVIDER: 'file',
    BACKUP_BUCKET: folder().address,
    BACKUP_CLUSTER: 'bao',
    REHEARSAL_SEAL_FILE: at('seal.hcl'),
  };
}

async function shell(script: string): Promise<string> {
  const { exitCode, output } = await machine().run(['sh', '-ec', script], await envAt('active'));
  if (exitCode !== 0) throw new Error(`${script}: ${output}`);
  return output;
}

const run = async (line: string, env = {}) =>
  machine().execute(line.split(' '), { ...(await envAt('standby')), ...env });

async function backUp(): Promise<string> {
  const { output } = await machine().execute(['backup', '--output=json'], await envAt('active'));
  return /"key": "(.+?)"/.exec(output)?.[1] ?? output;
}

async function enable(mount: string): Promise<void> {
  await shell(`bao secrets enable -path=${mount} kv-v2`);
  await until('the engine is ready', () => shell(`bao kv put ${mount}/ready v=1`));
}

let first = '';
let second = '';
beforeAll(async () => {
  await writeFile(at('seal.hcl'), staticSeal('test-key', sealKey));
  for (const mount of ['kv', 'again', 'meta']) await enable(mount);
  await shell(`
    bao kv metadata put -max-versions=3 kv/rot; for v in 1 2; do bao kv put kv/rot v=$v; done
    for name in kv/made-again kv/soft kv/tagged again/a meta/rich meta/other; do bao kv put $name v=real; done
    bao kv delete kv/soft
    for name in rich other; do bao kv metadata put -cas-required=true -custom-metadata=owner=a meta/$name; done
    echo 'path "x" { capabilities = ["read"] }' | bao policy write app -
    bao write sys/policies/password/pin policy='length = 4
      rule "charset" { charset = "0123456789" }'`);
  first = await backUp();
  await shell(`
    for v in 3 4 5 6; do bao kv put kv/rot v=$v; done
    for name in kv/made-again kv/soft; do bao kv metadata delete $name; done
    bao kv put kv/made-again v=placeholder; bao kv metadata put -custom-metadata=owner=b kv/tagged
    bao policy read app | bao policy write app -; bao delete sys/policies/password/pin
    bao secrets disable again`);
  await enable('again');
  await shell('bao kv put again/a v=placeholder');
  second = await backUp();
});

test('RECOVER-6: a version that the server has dropped is found in an older backup', async () => {
  expect(await run('recover kv/rot --secret-version=2 --file=/tmp/rot.json')).toMatchObject({
    exitCode: 0,
    output: expect.stringContaining(`kv/rot in ${first}`),
  });
  expect(JSON.parse(await shell('cat /tmp/rot.json'))).toEqual({ v: '2' });
  const again = await run('recover kv/rot --file=/tmp/rot.json');
  expect(again).toEqual({ exitCode: 2, output: expect.stringMatching(/^error.*exists already/) });
});

test.each(['kv/made-again', 'again/a'])(
  'RECOVER-6: %s names the backup from before it was created again',
  async (path) => {
    expect((await run(`recover ${path}`)).output).toMatch(
      new RegExp(`created at 2.*an earlier secret at this path: for that, use --backup=${first}`),
    );
  },
);

test('RECOVER-6: an engine that was enabled again does not hide the lost one, at a standby too', async () => {
  expect(await run('recover again/ --recursive --yes')).toMatchObject({
    exitCode: 25,
    output: expect.stringMatching(`1 secret created again, .* has the earlier values: a\\. .*--backup=${first}`),
  });
  expect(await run(`recover again/ --recursive --yes --overwrite --backup=${first}`)).toMatchObject({
    exitCode: 0,
  });
  expect(await shell('bao kv get -field=v again/a')).toBe('real');
});

test('the plan says that metadata will be left out, and a second run brings it', async () => {
  const token = await shell(`
    { bao kv metadata delete meta/rich; bao kv metadata put -custom-metadata=owner=b meta/other
      echo 'path "meta/data/*" { capabilities = ["create", "read", "update"] }
        path "meta/metadata/*" { capabilities = ["read", "list"] }' | bao policy write usual -; } >/dev/null
    bao token create -orphan -policy=usual -field=token`);
  const recover = `recover meta/ --recursive --yes --backup=${second}`;
  const owners = () => shell('for name in rich other; do bao read -field=custom_metadata meta/metadata/$name; done');
  expect((await run(recover, { BAO_TOKEN: token })).output).toMatch(/1 to be written without metadata.*: rich\n/);
  expect((await run(recover)).output).toMatch(/but without metadata, to be written: rich\n.*other metadata: other\n/);
  expect(await owners()).toBe('map[owner:a]map[owner:b]');
  expect(await run(`${recover} --overwrite`)).toMatchObject({ exitCode: 0 });
  expect(await owners()).toBe('map[owner:a]map[owner:a]');
});

test('compare shows each kind of loss, and no difference for what was recovered or written again', async () => {
  const { output } = await run(`compare ${first} ${await backUp()}`);
  expect(
    output
      .slice(output.indexOf('\npolicies'), output.indexOf('\nsecrets engines in both'))
      .trim()
      .split(/\s*\n\s*/),
  ).toEqual([
    ...['policies', '+ usual'],
    ...['secrets', '~ kv/made-again', '~ kv/rot'],
    ...['password policies', '- pin'],
    ...['metadata of secrets', '~ kv/tagged'],
    ...['versions of secrets', '- kv/made-again: 1', '- kv/rot: 1, 2', '- kv/soft: 1'],
  ]);
});

test('what is not KV gets its answer from one backup', async () => {
  const { exitCode, output } = await run('recover auth/token/roles/ci');
  expect({ exitCode, output }).toEqual({
    exitCode: 2,
    output: expect.stringContaining('is part of an auth method'),
  });
  expect(output.match(/looking into/g)).toHaveLength(1);
});

test('a snapshot file knows what was deleted just before it, and the plan what has expired since', async () => {
  await enable('brief');
  await shell(`
    bao kv metadata put -delete-version-after=4s brief/token; bao kv put brief/token v=1
    bao kv delete brief/ready; bao operator raft snapshot save ${at('brief.snap')}`);
  await sleep(4_000, AbortSignal.timeout(10_000));
  expect((await run(`recover brief/ --recursive --backup=${at('brief.snap')}`)).output).toMatch(
    /already deleted in the backup, not recovered: ready\n[^]*1 expired since, to be written: token\n/,
  );
});

test('rehearse takes the path of a secret as recover does', async () => {
  expect((await run('rehearse --secret=kv/rot')).output).toContain('level 4 of 4');
});

test('a disabled seal of the same type is tried, and named', async () => {
  const file = at('migrated.hcl');
  await writeFile(file, staticSeal('new', '1'.repeat(64)) + staticSeal('test-key', sealKey, ', disabled = true'));
  expect(await run(`recover kv/rot --seal-file=${file}`)).toMatchObject({
    exitCode: 0,
    output: expect.stringMatching(/warning: .*keep the disabled static seal/),
  });
});

test('a work folder that fills up ends the run at once, and is named', async () => {
  const seal = staticSeal('test-key', sealKey);
  await using server = await OwnServer.start(machine(), folder().address, { port: 8200, seal });
  await server.shell(`
    for name in $(seq 16); do head -c 375000 /dev/urandom | base64 -w0 | bao write secret/$name v=-; done
    bao operator raft snapshot save ${at('large.snap')}`);
  // The snapshot fits into what is left, and its database does not.
  const fill =
    'until [ -e /dev/shm/copy-*/data/vault.db ]; do sleep 0.05; done; head -c 52M /dev/zero > /dev/shm/other';
  const [result] = await Promise.all([run(`rehearse ${at('large.snap')} --work-dir=/dev/shm`), shell(fill)]);
  expect(result).toMatchObject({
    exitCode: 2,
    output: expect.stringContaining('/dev/shm has no space left'),
  });
}, 60_000);
