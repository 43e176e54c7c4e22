/** The commands that conditions and the plugin print, on the contract's manifest under another name. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect } from '@jest/globals';
import { parse } from 'yaml';
import { action, commandOf } from '../../../src/advice/actions.ts';
import { DEFAULT_AUDIENCE } from '../../../src/api/audience.ts';
import { acceptedKey, manifestKey } from '../../../src/archive/keys.ts';
import { shortId } from '../../../src/archive/short-id.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import { adminTokenSecret } from '../../../src/model/administrator.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { isReady } from '../../../src/model/members.ts';
import { STEP_DOWNS } from '../../../src/model/server-pod.ts';
import { LOADED } from '../../../src/seal-keys/keys.ts';
import { testCommands } from '../../printed/cases.ts';
import { OracleServer } from '../../reader/oracle-server.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { CONTROLLER, RELEASE } from '../harness/release.ts';
import { createRestore } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { type OtherAction, runnerOn, shortcutsFor, typeAsReader } from './action-cases.ts';

const space = shared(() => TestNamespace.create('actions'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

const cluster = 'bao';
const pod = 'bao-0';
const role = 'auth/approle/role/backup';
const sealKey = 'bao-unseal-key';
const inLogin = { isInLogin: true };
/** What earlier cases have made. `good` and `bad` are the backups before and after the loss of `apps/`. */
const made = { compared: '', bucket: '', job: '', good: '', bad: '', roleId: '' };

const { type, asAdmin, read } = shortcutsFor(space, terminal);
const exists = async (object: string) => (await space().kubectl('get', object, '--ignore-not-found')) !== '';
const untilTrue = (condition: 'Ready' | 'BackupReady' | 'RetentionHeld' | 'OperatorAccess') =>
  untilCondition(space(), cluster, { type: condition, status: 'True' });
const lastLine = (output: string): string => output.split('\n').at(-1) ?? '';
const keyIn = (output: string): string => /\S+\.snap/.exec(output)?.[0] ?? output;
const backUp = async () => keyIn(await type('kubectl openbao backup --wait'));
/** The output of a command that does not do its work, and prints those that would. */
const refusalOf = (command: string) => asAdmin(`! ${command}`);
const takeSnapshot = (token: string) => asAdmin(`BAO_TOKEN=${token} bao operator raft snapshot save saved.snap`);

async function expectRestart(restart: () => Promise<unknown>): Promise<void> {
  const before = await read(`pod/${pod}`, '.metadata.uid');
  await restart();
  await space().until(Pod, pod, 'is ready again', (now) => now.metadata.uid !== before && isReady(now));
  await untilTrue('Ready');
}

async function expectRemoved(object: string, annotation: string, remove: () => Promise<unknown>): Promise<void> {
  await space().kubectl('annotate', '--overwrite', object, `${annotation}=1`);
  await remove();
  expect(await read(object, '.metadata.annotations')).not.toContain(annotation);
}

beforeAll(async () => {
  const contract = await readFile(join(import.meta.dirname, '../operator/contract.yaml'), 'utf8');
  const { spec } = parse(contract) as { spec: SpecInput };
  const backup = await store().backupFrom(space());
  made.bucket = backup.target.bucket;
  await applyCluster(space(), cluster, { ...spec, replicas: 1, backup });
});

testCommands(runnerOn<OtherAction>(terminal), {
  async waitUntilReady(run) {
    await run({ cluster });
    expect(await read(`pod/${pod}`, '.status.containerStatuses[0].ready')).toBe('true');
  },
  async logIn(run) {
    const replies = [[/[#$] $/, 'bao secrets enable -path=apps kv; bao write apps/db value=kept; exit']] as const;
    await run({ cluster, emergency: true }, { replies });
    expect(await asAdmin('bao read -field=value apps/db')).toContain('kept');
  },
  async writeBackupPolicy(run) {
    await asAdmin('bao policy delete backup');
    await run({}, inLogin);
    expect(await asAdmin('bao policy read backup')).toContain('sys/storage/raft/snapshot');
  },
  async writeJwtBackupRole(run) {
    // The claims of the contract's role name the ServiceAccount of another cluster.
    await untilCondition(space(), cluster, { type: 'BackupReady', status: 'False', reason: 'SubjectMismatch' });
    const subject = `bound_subject=system:serviceaccount:${space().name}:bao-backup-serviceaccount`;
    const fields = ['role_type=jwt', 'user_claim=sub', `bound_audiences=${DEFAULT_AUDIENCE}`, subject];
    const repair = { role: 'auth/jwt/role/backup', fields };
    const { output } = await terminal().type('kubectl openbao status --output=json');
    expect(output).toContain(JSON.stringify(commandOf(action('writeJwtBackupRole', repair))));
    await run(repair, inLogin);
    await backUp();
    await untilTrue('BackupReady');
  },
  async createBackupToken(run) {
    await takeSnapshot(lastLine(await run({}, inLogin)));
  },
  async enableAuth(run) {
    const kubernetes = { type: 'kubernetes', path: 'kubernetes' };
    await run({ type: 'approle', path: 'approle' }, inLogin);
    await run({ ...kubernetes, config: 'kubernetes_host=https://kubernetes.default.svc' }, inLogin);
    await run({ ...kubernetes, config: 'kubernetes_host=https://localhost' }, inLogin);
    expect(await asAdmin('bao read sys/auth/approle; bao read auth/kubernetes/config')).toContain('default.svc');
  },
  async writeBackupRole(run) {
    await run({ role }, inLogin);
    expect(await asAdmin(`bao read -field=token_policies ${role}`)).toContain('[backup]');
  },
  readRole: async (run) => expect(await run({ role }, inLogin)).toMatch(/token_policies +\[backup\]/),
  async readRoleId(run) {
    made.roleId = lastLine(await run({ role }, inLogin));
    expect(made.roleId).toMatch(/^[\da-f-]{36}$/);
  },
  async createSecretId(run) {
    const login = `role_id=${made.roleId} secret_id=${lastLine(await run({ role }, inLogin))}`;
    await takeSnapshot(lastLine(await asAdmin(`bao write -field=token auth/approle/login ${login}`)));
  },
  async deleteLogin(run) {
    await asAdmin('bao policy read backup | bao policy write unwanted -; bao write -f auth/approle/role/unwanted');
    await run({ policy: 'unwanted', role: 'auth/approle/role/unwanted' }, inLogin);
    expect(await asAdmin('bao policy list; bao list auth/approle/role')).not.toContain('unwanted');
  },
  async unseal(run) {
    await using shamir = await OracleServer.start({ program: 'bao', seal: 'shamir' });
    const { container, keys } = shamir.access;
    const env = { BAO_ADDR: container.address };
    await shamir.write('sys/seal', {});
    await typeAsReader(terminal(), 'bao status', { env, code: 2 });
    for (const key of keys) await run({}, { env, replies: [[/Unseal Key/, key]] });
    await typeAsReader(terminal(), 'bao status', { env });
  },

  async backUp(run) {
    made.good = keyIn(await run({ cluster }));
    expect(await store().objects(made.bucket)).toContainEqual(expect.objectContaining({ key: made.good }));
  },
  async startJob(run) {
    await asAdmin('bao secrets disable apps');
    made.job = /now-\d+/.exec(await run({ cronJob: 'bao-backup', prefix: 'now' }))?.[0] ?? '';
    made.bad = (await endOf(space(), made.job)).report?.backup?.key ?? '';
    expect((await untilTrue('RetentionHeld')).message).toContain(
      commandOf(action('acceptBackup', { cluster, backup: made.bad })),
    );
  },
  showJobLog: async (run) => expect(await run({ job: made.job })).toContain(made.bad),
  showBackupLog: async (run) => expect(await run({ cluster, follow: true })).toContain(made.bad),
  async deleteJob(run) {
    await run({ job: made.job });
    expect(await exists(`job/${made.job}`)).toBe(false);
  },
  listBackups: async (run) => expect(await run({ cluster })).toContain(shortId(made.good)),
  async compare(run) {
    made.compared = await run({ cluster, backups: [made.good, made.bad].map(shortId) }, inLogin);
    expect(made.compared).toContain('- apps/db');
  },
  async restoreOnly(run) {
    await run({ cluster, backup: shortId(made.good), how: 'only', paths: ['apps/'] }, { printedBy: made.compared });
    expect(await asAdmin('bao read -field=value apps/db && bao secrets disable apps')).toContain('kept');
  },
  async recover(run) {
    await run({ cluster, backup: made.good, path: 'apps/', recursive: true }, inLogin);
    expect(await asAdmin('bao read -field=value apps/db')).toContain('kept');
  },
  async restoreCandidate(run) {
    // The partial restore has ended the first alarm.
    made.good = await backUp();
    await asAdmin('bao secrets disable apps');
    made.bad = await backUp();
    const completedBy = await refusalOf('kubectl openbao restore --wait');
    await run(
      { command: 'restore', operands: [cluster], options: ['--wait', `--backup=${shortId(made.good)}`] },
      { completedBy },
    );
    await untilTrue('Ready');
    expect(await asAdmin('bao read -field=value apps/db')).toContain('kept');
  },
  async acceptBackup(run) {
    await run({ cluster, backup: made.bad });
    await backUp();
    await untilCondition(space(), cluster, { type: 'RetentionHeld', status: 'False' });
    expect(await store().objects(made.bucket)).toContainEqual(expect.objectContaining({ key: acceptedKey(made.bad) }));
  },
  async restore(run) {
    await asAdmin('bao write apps/db value=wrong');
    await run({ cluster, backup: made.good });
    await space().kubectl(
      'wait',
      'openbaorestores',
      '--all',
      '--for=jsonpath={.status.phase}=Completed',
      '--timeout=5m',
    );
    await untilTrue('Ready');
    expect(await asAdmin('bao read -field=value apps/db')).toContain('kept');
    await backUp();
  },

  async cancelRestore(run) {
    await createRestore(space(), 'waits', { cluster: 'absent', source: { key: made.good } });
    await run({ name: 'waits' });
    expect(await exists('openbaorestore/waits')).toBe(false);
  },
  async undoChange(run) {
    await asAdmin('bao write apps/db value=wrong');
    await backUp();
    const completedBy = await asAdmin('kubectl openbao changes apps/db --since=1h');
    await run({ command: 'recover', operands: ['apps/db', cluster], options: [] }, { ...inLogin, completedBy });
    expect(await asAdmin('bao read -field=value apps/db')).toContain('kept');
  },
  async resolveDoubt(run) {
    await asAdmin(`bao secrets enable -path=v2 -version=2 kv; until bao kv put v2/db value=first; do sleep 1; done
      bao kv put v2/db value=second; bao kv destroy -versions=2 v2/db`);
    await backUp();
    const completedBy = await refusalOf('kubectl openbao recover v2/db');
    await run({ command: 'recover', operands: ['v2/db', cluster], options: [] }, { ...inLogin, completedBy });
    expect(await asAdmin('bao kv get -field=value v2/db')).toContain('first');
  },

  showVersion: async (run) => expect(await run({})).toContain('Server Version'),
  findClusters: async (run) => expect(await run({})).toContain(space().name),
  runInLogin: async (run) => expect(await run({ cluster })).toMatch(/Sealed +false/),
  status: async (run) => expect(await run({ cluster })).toContain(`bao in the namespace ${space().name}`),
  doctor: async (run) => expect(await run({ cluster })).toContain(made.bucket),
  get: async (run) => expect(await run({ kind: 'nodes' })).toContain(await read(`pod/${pod}`, '.spec.nodeName')),
  describe: async (run) => expect(await run({ kind: 'openbaocluster', name: cluster })).toContain('Conditions:'),
  describeComponent: async (run) =>
    expect(await run({ kind: 'pod', cluster, component: 'server' })).toMatch(/^Name: +bao-0/),
  async describeOperator(run) {
    const { namespace } = RELEASE;
    const deployment = await type(
      `kubectl get deploy -n ${namespace} -l ${CONTROLLER.labels} -o jsonpath={.items[0].metadata.name}`,
    );
    expect(await run({ deployment, namespace })).toContain('MinimumReplicasAvailable');
  },
  showOperatorLog: async (run) => expect(await run({ namespace: RELEASE.namespace })).toContain('"level"'),
  async showFinalizers(run) {
    const set = (finalizers: string[]) =>
      space().client.patch(Pod, { namespace: space().name, name: pod }, { metadata: { finalizers } });
    await set(['example.com/held']);
    expect(await run({ pod }).finally(() => set([]))).toContain('example.com/held');
  },
  runInPod: async (run) => expect(await run({ pod, command: 'cat /etc/hostname' })).toContain(pod),
  showPodLog: async (run) => expect(await run({ pod })).toContain('OpenBao server started'),

  async patchSpec(run) {
    await run({ cluster, spec: { backup: { retention: { maxCount: 77 } } } });
    expect(await read('openbaocluster/bao', '.spec.backup.retention.maxCount')).toBe('77');
  },
  async edit(run) {
    await run({ kind: 'openbaocluster', name: cluster }, { env: { KUBE_EDITOR: 'sed -i /maxCount:/s/77/78/' } });
    expect(await read('openbaocluster/bao', '.spec.backup.retention.maxCount')).toBe('78');
  },
  async createSecret(run) {
    await run({ name: 'made', purpose: 's3' }, { fill: { '…': 'abc' } });
    expect(JSON.parse(await read('secret/made', '.data'))).toEqual({ accessKeyId: 'YWJj', secretAccessKey: 'YWJj' });
    for (const token of ['old', 'abc']) await run({ name: 'login', purpose: 'token' }, { fill: { '…': token } });
    expect(JSON.parse(await read('secret/login', '.data'))).toEqual({ token: 'YWJj' });
  },
  async addToSecret(run) {
    await run({ name: 'made', keys: ['token'] }, { fill: { '…': 'abc' } });
    expect(JSON.parse(await read('secret/made', '.data'))).toMatchObject({ accessKeyId: 'YWJj', token: 'YWJj' });
  },
  async deleteSecret(run) {
    await run({ name: 'made' });
    expect(await exists('secret/made')).toBe(false);
  },
  async listVariables(run) {
    await type('kubectl set env cronjob/bao-backup BACKUP_PATH_PREFIX=elsewhere');
    expect(await run({ cronJob: 'bao-backup' })).toContain('BACKUP_PATH_PREFIX=elsewhere');
  },
  async removeVariable(run) {
    await run({ cronJob: 'bao-backup' }, { fill: { NAME: 'BACKUP_PATH_PREFIX' } });
    expect(await backUp()).not.toContain('elsewhere');
  },
  async replaceCaSecret(run) {
    await type('kubectl create secret generic their-ca --from-literal=ca.crt=old; printf new >ca.crt');
    await run({ name: 'their-ca' });
    expect(JSON.parse(await read('secret/their-ca', '.data'))).toEqual({ 'ca.crt': btoa('new') });
  },
  async labelVolume(run) {
    await run({ claim: 'data-bao-0', labels: ['team=shop'] });
    expect(await read('pvc/data-bao-0', '.metadata.labels.team')).toBe('shop');
  },
  forgetStepDowns: (run) => expectRemoved(`pod/${pod}`, STEP_DOWNS, () => run({ pod })),
  deletePods: (run) => expectRestart(() => run({ pods: [pod] })),

  async saveSealKey(run) {
    await run({ cluster }, { fill: { FILE: 'saved.yaml' } });
    expect(await type('cat saved.yaml')).toContain(await read(`secret/${sealKey}`, '.data.key'));
  },
  async loadSealKey(run) {
    const key = await read(`secret/${sealKey}`, '.data.key');
    await space().kubectl('delete', 'secret', sealKey);
    await run({ cluster });
    // Nothing shows that a member's key was saved.
    await type('kubectl openbao seal-key save --file=again.yaml');
    await space().kubectl('delete', 'secret', sealKey);
    await run({ cluster, fromFile: true }, { fill: { FILE: 'saved.yaml' } });
    expect(await read(`secret/${sealKey}`, '.data.key')).toBe(key);
  },
  forgetSealKeyWasLoaded: (run) => expectRemoved(`secret/${sealKey}`, LOADED, () => run({ secret: sealKey })),
  async deletePodsIfSecretExists(run) {
    const uid = await read(`pod/${pod}`, '.metadata.uid');
    await run({ pods: [pod], secret: 'missing' }, { code: 1 });
    expect(await read(`pod/${pod}`, '.metadata.uid')).toBe(uid);
    await expectRestart(() => run({ pods: [pod], secret: sealKey }));
  },
  async rotateSealKey(run) {
    // The command is printed to wait for a rotation that has begun.
    const follow = async () => {
      await space().until(OpenBaoClusters, cluster, 'rotates', ({ status }) => status?.sealKeyRotation !== undefined);
      await run({});
      expect(await read('openbaocluster/bao', '.status.sealKeyRotation.phase')).toBe('Completed');
    };
    await Promise.all([type('kubectl openbao seal-key rotate --file=new.yaml'), follow()]);
  },
  async giveAdminToken(run) {
    // The operator takes a token only while it needs one. A change of the spec has it log in now.
    await asAdmin('bao policy list | grep ^openbao-operator | grep -v emergency | xargs -n1 bao policy delete');
    await type(commandOf(action('patchSpec', { cluster, spec: { backup: { timeZone: 'Europe/Lisbon' } } })));
    await untilCondition(space(), cluster, { type: 'OperatorAccess', status: 'False', reason: 'RightsMissing' });
    await run({ cluster }, inLogin);
    await untilTrue('OperatorAccess');
    expect(await exists(`secret/${adminTokenSecret(cluster)}`)).toBe(false);
  },
  async readCandidate(run) {
    const good = await backUp();
    const damaged = await backUp();
    // Another digit in the middle of a manifest may leave it valid.
    await store().damage(made.bucket, manifestKey(damaged), 0);
    const completedBy = await refusalOf('kubectl openbao browse apps/');
    const given = { command: 'browse', operands: ['apps/', cluster], options: [`--backup=${shortId(good)}`] };
    expect(await run(given, { ...inLogin, completedBy })).toContain('apps/db');
  },
});
