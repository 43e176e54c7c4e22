/**
 * The commands of `backup-executor` that we print, each as a run has printed it. The shell has only the secrets, so a
 * command that lacks one of the user's flags fails.
 */
import { beforeAll, expect, test } from '@jest/globals';
import { manifestKey } from '../../src/archive/keys.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { SNAPSHOT_POLICY } from '../../src/model/backup-login.ts';
import { EXECUTOR_COMMANDS } from '../../src/printed/executor.ts';
import { PageMachine, STORE_ENDPOINT } from '../executor/page-machine.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { runnerOf, testCommands } from './cases.ts';
import { onMachine, SEAL, shellOn } from './shell.ts';

const folder = shared(() => Folder.start());
const minio = shared(() => MinioServer.start());
const machine = shared(() => PageMachine.start(folder().address));
// Not at the default address, which a command would reach without its flag.
const server = onMachine(() => OwnServer.start(machine().container, folder().address, { port: 8300, seal: SEAL }));

const { type, succeed, provoke } = shellOn(machine, () => ({
  BAO_TOKEN: server().token,
  BACKUP_HEALTH_SILENCE: '30s',
}));

const BUCKET = '/var/tmp/our backups';
const FOLDER = `'${BUCKET}/default/shop'`;
const STORE_FLAGS = ['--provider=file', `'--bucket=${BUCKET}'`, '--cluster=shop'];
const STORE = STORE_FLAGS.join(' ');
const live = () => `${STORE} --address=${server().address}`;
const sealFile = () => `--seal-file=${server().file}`;
const flags: string[] = [];

/** What earlier cases have made. `good` and `bad` are the backups before and after the loss of `apps/`. */
const made = { good: '', bad: '', damaged: '', restored: '' };

const bao = (commands: string) => until('the server responds', () => server().shell(commands));
const password = () => bao('bao kv get -field=password apps/db');
const keyIn = (output: string): string => /default\/shop\/\S+\.snap/.exec(output)?.[0] ?? output;
const backUp = async (more = '') => keyIn(await succeed(`backup-executor backup ${live()} ${more} 2>/dev/null`));
const stored = async () => (await succeed(`backup-executor list ${STORE} --quiet`)).split('\n');

/** A bucket whose only backup is left in its versions, with a time at which it was there. */
async function emptiedBucket() {
  const bucket = await minio().newProtectedBucket('versions');
  const inBucket = `--endpoint=${STORE_ENDPOINT} --use-path-style --bucket=${bucket} --cluster=shop`;
  await until('the store is reached', () =>
    succeed(`backup-executor backup ${inBucket} --address=${server().address}`),
  );
  const asOf = new Date().toISOString();
  await using store = await openFor(minio().target(bucket), minio().credentials);
  for (const { key } of await Array.fromAsync(store.list('', neverAborted))) await store.delete(key, neverAborted);
  return { inBucket, asOf };
}

beforeAll(async () => {
  await machine().forwardStore(minio());
  await succeed(`mkdir '${BUCKET}'`);
  await server().shell('bao secrets enable -path=apps -version=2 kv; bao secrets enable -path=-x kv');
  await bao('bao kv put apps/db password=right; bao write -- -x/db password=right');
  made.good = await backUp();
});

testCommands(runnerOf(EXECUTOR_COMMANDS, type), {
  async help(run) {
    const printedBy = await provoke('echo "unheard-of: 1" > odd.yaml; backup-executor list --config=odd.yaml');
    expect(await run({}, { printedBy })).toContain('backup-executor help TOPIC');
    expect(await run({ command: 'generate-root' })).toContain('root token');
  },
  async helpTopic(run) {
    const printedBy = await provoke(`backup-executor backup ${live()} --cluster=other --keep-everything-else=1`);
    expect(await run({ topic: 'retention' }, { printedBy })).toContain('--keep-monthly');
  },
  async list(run) {
    const completedBy = await provoke(`backup-executor compare latest ${STORE} ${sealFile()}`);
    expect(await run({ flags }, { completedBy })).toContain(shortId(made.good));
  },
  async check(run) {
    // Only a store that hides a backup from its listing makes a run print this.
    expect(await run({ flags: [live()] })).toMatch(/ok +store: write/);
  },
  async rehearse(run) {
    await server().shell(`bao operator raft snapshot save ${FOLDER}/by-hand.snap`);
    const completedBy = await provoke(`backup-executor list ${STORE}`);
    expect(await run({ backup: 'default/shop/by-hand.snap', flags }, { completedBy })).toContain('of 4');
    await succeed(`rm ${FOLDER}/by-hand.snap`);
  },
  async undoChange(run) {
    await bao('bao write -- -x/db password=wrong');
    await backUp();
    const completedBy = await provoke(`backup-executor changes ${STORE} ${sealFile()} -- -x/db`);
    const command = { command: 'recover', operands: [], flags: [`--backup=${shortId(made.good)}`] };
    // The command `changes` contacts no server, so it has no address to repeat.
    await run(command, { completedBy, env: { BAO_ADDR: server().address } });
    expect(await bao('bao read -field=password -- -x/db 2>/dev/null')).toBe('right');
  },
  async resolveDoubt(run) {
    await bao('bao kv put apps/db password=wrong');
    made.damaged = await backUp();
    await succeed(`truncate --size=-100 '${BUCKET}/${made.damaged}'`);
    const completedBy = await provoke(`backup-executor recover apps/db --to=apps/db --yes ${live()} ${sealFile()}`);
    expect(await password()).toBe('wrong');
    await run({ command: 'recover', operands: ['apps/db'], flags }, { completedBy });
    expect(await password()).toBe('right');
  },
  async verifyAll(run) {
    // The size of a backup does not show this damage.
    const older = await backUp();
    const newest = await backUp();
    await succeed(`printf damage | dd of='${BUCKET}/${older}' bs=1 seek=999 conv=notrunc 2>&1`);
    const completedBy = await provoke(`backup-executor rehearse ${STORE} ${sealFile()} --verified-last=${newest}`);
    expect(await run({ flags }, { completedBy, code: 17 })).toContain(older);
    await succeed(`rm '${BUCKET}/${older}'*`);
  },
  async verify(run) {
    await succeed(`rm '${BUCKET}/${made.damaged}'*`);
    await succeed(`mkdir second; printf 'provider: file\nbucket: /var/tmp/second\ncluster: shop\n' > second.yaml`);
    await succeed(`mkdir -p second/default/shop; echo other > second/${made.good}`);
    const output = await provoke(`backup-executor copy ${STORE} --to=second.yaml`);
    const [ofSource = '', ofDestination = ''] = output.split('In the destination:');
    await run({ backup: made.good, flags }, { completedBy: ofSource });
    expect(await run({ backup: made.good, flags }, { completedBy: ofDestination, code: 40 })).toContain('manifest');
  },

  async compare(run) {
    made.good = await backUp();
    await bao('bao secrets disable apps');
    await machine().startNode(`http.createServer((request, response) =>
      request.pipe(fs.createWriteStream('/var/tmp/notified')).on('close', () => response.end())).listen(8000)`);
    const output = await provoke(`backup-executor backup ${live()}`, { BACKUP_FAILURE_URL: 'http://127.0.0.1:8000' });
    const { text: notification } = JSON.parse(await succeed('cat notified')) as { text: string };
    made.bad = (await stored()).toSorted().at(-1) ?? '';
    const backups = [made.good, made.bad].map(shortId);
    for (const completedBy of [output, notification])
      expect(await run({ backups, flags }, { completedBy, fill: { FILE: server().file } })).toContain('- apps/db');
  },
  async previewRestore(run) {
    const completedBy = await provoke(`backup-executor list ${live()}`);
    const before = await stored();
    expect(await run({ backup: shortId(made.good), flags }, { completedBy })).toContain('Dry run');
    expect(await stored()).toEqual(before);
    expect(await bao('bao secrets list')).not.toContain('apps/');
  },
  async takeCandidate(run) {
    const completedBy = await provoke(`backup-executor restore ${live()} --take-over`);
    made.restored = await run({ command: 'restore', operands: [shortId(made.good)], flags }, { completedBy });
    expect(await password()).toBe('right');
  },
  async undoRestore(run) {
    await bao('bao kv put apps/db password=later');
    made.restored = (await type(`backup-executor restore ${shortId(made.good)} ${live()} --take-over`)).replaceAll(
      '\r',
      '',
    );
    expect(await password()).toBe('right');
    const saved = (await stored()).filter((key) => key.includes('pre-restore')).toSorted();
    await run({ backup: shortId(saved.at(-1) ?? ''), flags }, { completedBy: made.restored });
    expect(await password()).toBe('later');
  },
  async backUp(run) {
    await run({ flags }, { completedBy: made.restored.slice(made.restored.indexOf('Without a schedule')) });
    await succeed(`backup-executor recover apps/db --backup=latest --file=db.json ${STORE} ${sealFile()}`);
    expect(await succeed('cat db.json')).toContain('later');
  },
  async startService(run) {
    await server().shell(`echo '${SNAPSHOT_POLICY}' | bao policy write backup -`);
    await machine().setServiceToken(await server().shell('bao token create -policy=backup -field=token'));
    const settings = { provider: 'file', bucket: BUCKET, cluster: 'shop', address: server().address };
    await machine().write('/etc/backup-executor.yaml', JSON.stringify({ ...settings, 'health-silence': '30s' }));
    await run({}, { printedBy: made.restored });
    expect((await stored()).toSorted().at(-1)).toContain('-scheduled-');
  },
  async backUpAndAccept(run) {
    await bao('bao secrets disable apps');
    const backup = await backUp();
    const completedBy = await provoke(`backup-executor recover apps/ --recursive --yes ${live()} ${sealFile()}`);
    expect(await provoke(`backup-executor restore --dry-run ${live()}`)).toContain('nothing was restored:');
    const given = [...STORE_FLAGS, `--address=${server().address}`];
    await run({ backup, flags: given }, { completedBy });
    await succeed(`backup-executor restore --dry-run ${live()}`);
    expect(await password()).toBe('later');
  },
  async restoreOnly(run) {
    const backup = shortId(await backUp());
    await bao('bao secrets disable apps');
    const completedBy = await provoke(`backup-executor recover apps/ --recursive ${live()} ${sealFile()}`);
    await run({ backup, how: 'only', paths: ['apps/'], flags: [] }, { completedBy });
    expect(await password()).toBe('later');
    expect(await succeed(`backup-executor backup ${live()}`)).not.toContain('Retention is held');
  },
  async recover(run) {
    const backup = shortId(await backUp());
    await bao('bao kv metadata delete apps/db');
    const completedBy = await provoke(`backup-executor restore ${backup} --only=apps/db ${live()} ${sealFile()}`);
    await run({ backup, path: 'apps/db', to: 'apps/db', flags: [] }, { completedBy });
    expect(await password()).toBe('later');
  },
  async restore(run) {
    await bao('bao write sys/quotas/rate-limit/all rate=1000');
    const backup = shortId(await backUp());
    await bao('bao delete sys/quotas/rate-limit/all');
    const completedBy = await provoke(
      `backup-executor recover sys/quotas/rate-limit/all --backup=${backup} ${live()} ${sealFile()}`,
    );
    await run({ backup, flags: [] }, { completedBy });
    expect(await bao('bao read -field=rate sys/quotas/rate-limit/all')).toBe('1000');
  },
  async allowLostWrites(run) {
    const backup = await backUp();
    await bao('bao secrets disable apps');
    const write = { method: 'POST', headers: { 'x-vault-token': server().token }, body: '{"a":1}' };
    await machine().startNode(`(async () => { while (!fs.existsSync('/var/tmp/stop'))
      await fetch('${server().address}/v1/secret/busy', ${JSON.stringify(write)})
        .then(() => timers.promises.setTimeout(20)) })()`);
    const completedBy = await provoke(`backup-executor restore ${backup} --only=apps ${live()} ${sealFile()}`);
    expect(completedBy).toMatch(/nothing was restored: clients are writing: \d+ entries .* s after 5 snapshots/);
    await run(
      { command: 'restore', operands: [backup], flags: ['--only=apps', '--allow-lost-writes'] },
      { completedBy },
    );
    await succeed('touch stop');
    expect(await password()).toBe('later');
  },
  async prune(run) {
    // The container's shared memory is a small file system.
    const small = '--provider=file --bucket=/dev/shm --cluster=shop';
    const backUpThere = `backup-executor backup ${small} --address=${server().address}`;
    const listThere = async () => (await succeed(`backup-executor list ${small} --quiet`)).split('\n').toSorted();
    await succeed(`${backUpThere}; ${backUpThere}; ${backUpThere}; ! cat /dev/zero > /dev/shm/ballast`);
    const [pinned, , newest] = await listThere();
    const completedBy = await provoke(`${backUpThere} --max-count=1 --pin=${pinned}`);
    await run({ flags }, { completedBy });
    expect(await listThere()).toEqual([pinned, newest]);
  },
  async deleteBackup(run) {
    const moved = `--provider=file '--bucket=${BUCKET}' --cluster=moved`;
    const backUpAs = (origin: string) =>
      succeed(`backup-executor backup ${moved} --address=${server().address} --max-count=1 --origin=${origin}`);
    const listThere = async () => (await succeed(`backup-executor list ${moved} --quiet`)).split('\n');
    await backUpAs('before');
    const [earlier = ''] = await listThere();
    const completedBy = await backUpAs('after');
    expect(await backUpAs('after')).not.toContain('never deletes');
    const [, newest] = await listThere();
    await run(
      { backup: 'ID', flags },
      { completedBy, fill: { ID: shortId(earlier) }, replies: { 'Type "delete"': 'delete' } },
    );
    expect(await listThere()).toEqual([newest]);
  },

  async readVersions(run) {
    const { inBucket } = await emptiedBucket();
    await bao('bao kv put apps/db password=wrong');
    const completedBy = await provoke(`backup-executor restore ${inBucket} --address=${server().address}`);
    await run({ command: 'restore', operands: ['latest'], flags }, { completedBy });
    expect(await password()).toBe('later');
  },
});

/** Backups that their ID does not find in the store, each as the flags with which `recover` reads it. */
const SOURCES = {
  async 'the versions of a bucket'() {
    const { inBucket, asOf } = await emptiedBucket();
    return `${inBucket} --address=${server().address} --as-of=${asOf}`;
  },
  async 'another folder'() {
    return `${live()} --backup=moved/${await backUp('--path-prefix=moved')}`;
  },
  async 'a backup without its manifest'() {
    const key = await backUp();
    await succeed(`rm '${BUCKET}/${manifestKey(key)}'`);
    return `${live()} --backup=${key} --without-manifest`;
  },
};

test.each(Object.entries(SOURCES))('the partial restore that recover offers also reads %s', async (name, prepare) => {
  const path = name.replaceAll(' ', '-');
  await server().shell(`bao secrets enable -path=${path} kv; bao write ${path}/db password=kept`);
  const source = await prepare();
  await bao(`bao secrets disable ${path}`);
  const printed = await provoke(`backup-executor recover ${path}/ --recursive ${source} ${sealFile()}`);
  const [offered = 'false'] = /backup-executor restore .*--only=.*/.exec(printed) ?? [];
  await succeed(`${offered} --yes`);
  expect(await bao(`bao read -field=password ${path}/db`)).toBe('kept');
});
