/** Types the pages of docs/outage/ that replace all data, and the emergencies that have no drill. */
import { expect, test } from '@jest/globals';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { isReady } from '../../../src/model/members.ts';
import { API_PORT } from '../../../src/model/names.ts';
import { shared } from '../../servers/shared.ts';
import { loseNamespace, setReclaimPolicy, startWithLastWrite } from '../drills/disks.ts';
import { type ExampleOptions, typeAndConfirm } from '../drills/drill.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { writeManifests } from '../harness/git.ts';
import { applyCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('manual-restore'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const examples = examplesFor(import.meta.filename);

/** Milliseconds, only spent when something is wrong or the machine is busy. */
const TIMEOUT_MS = 600_000;

let spec: SpecInput;
/** Puts the name of the latest OpenBaoRestore into an example. */
let ofLatestRestore: ExampleOptions;

const type = (page: string, heading: string, options?: ExampleOptions) =>
  typeAndConfirm(terminal(), space().name, examples.take(`docs/${page}.md`, heading), options);

async function restore(heading: string, options: ExampleOptions): Promise<void> {
  const [, name = ''] = /OpenBaoRestore (\S+): created/.exec(await type('outage/restore', heading, options)) ?? [];
  ofLatestRestore = { replace: [/(?<=get openbaorestore )\S+/, name] };
}

async function expectSecret(value: string): Promise<void> {
  expect(await terminal().inLogin('--emergency', 'bao read -field=value secret/precious')).toEqual(succeeds(value));
}

test(
  'a restore in place brings back the data of the backup, and both logins work',
  async () => {
    const { target } = await s3().backupFrom(space());
    spec = { replicas: 1, resources: CPU_SHARE, backup: { schedule: '0 3 1 1 *', target } };
    const manifests = await writeManifests(terminal(), spec, s3());
    // The operator's own first backup comes before the data, and the plan needs the second backup in the status.
    await space().kubectl('apply', `--filename=${manifests}`);
    await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
    await startWithLastWrite(space(), terminal());
    await space().until(
      OpenBaoClusters,
      'bao',
      'has both backups',
      ({ status }) => status?.backup?.recent?.length === 2,
    );

    const [id = ''] = /^[a-z]{8}(?= .* latest)/m.exec(await type('outage/restore', 'Restore in place')) ?? [];
    await restore('Restore in place', { replace: [/(?<=--backup=)\S+/, id] });
    await type('outage/restore', 'Prove both logins', {
      // The shell ends with the exit code of grep.
      replies: [[/leave it with exit/, 'bao read secret/precious | grep backed-up; exit']],
    });
    await type('outage/restore', 'Prove both logins');
  },
  TIMEOUT_MS,
);

test(
  'the restore is undone, which names the encryption key that comes back',
  async () => {
    expect(await terminal().inLogin('', 'bao operator rotate')).toEqual(succeeds());
    await restore('Undo a restore', ofLatestRestore);
    await type('reference/keys-after-a-restore', 'Keys after a restore', ofLatestRestore);
    await expectSecret('last-write');
    expect(await terminal().type('kubectl openbao backup --wait')).toEqual(succeeds());
  },
  TIMEOUT_MS,
);

test(
  'a lost cluster comes back from its manifest and its seal key',
  async () => {
    await loseNamespace(space());
    await writeManifests(terminal(), { ...spec, initFrom: {} }, s3());
    await type('outage/rebuild', 'Back from Git');
    await untilCondition(space(), 'bao', { type: 'Initialized', status: 'False', reason: 'SealKeyMissing' });
    await type('outage/rebuild', 'Back from Git');
    await type('outage/rebuild', 'Back from Git');
    await expectSecret('last-write');
    expect(await type('outage/rebuild', 'Which disks to free')).toContain(`${space().name}/data-bao-0`);
  },
  TIMEOUT_MS,
);

test(
  'the commands for a restore from another cluster give the operator a token, and rebind a role',
  async () => {
    const heading = 'Access after a restore from another cluster';
    const role = 'auth/jwt/role/backup';
    const earlier = `bao auth enable jwt
      bao write ${role} role_type=jwt user_claim=sub bound_subject=system:serviceaccount:old:old`;
    expect(await terminal().inLogin('', earlier)).toEqual(succeeds());
    await type('outage/restore', heading, { isInLogin: true });
    await type('outage/restore', heading, { isInLogin: true });
    expect(await terminal().inLogin('', `bao read -field=bound_subject ${role}`)).toEqual(
      succeeds('bao-backup-serviceaccount'),
    );
  },
  TIMEOUT_MS,
);

test(
  'the commands for other emergencies restart the member, keep its disk and ask for a larger volume',
  async () => {
    const { uid } = (await space().until(Pod, 'bao-0', 'is ready', isReady)).metadata;
    await type('outage/disasters', 'All members are sealed');
    await space().until(Pod, 'bao-0', 'is ready again', (pod) => pod.metadata.uid !== uid && isReady(pod));

    await type('outage/disasters', 'A volume is being deleted, and holds the only copy');
    const disk = await space().kubectl('get', 'pvc', 'data-bao-0', '--output=jsonpath={.spec.volumeName}');
    expect(await space().kubectl('get', 'pv', disk)).toContain('Retain');
    await setReclaimPolicy(space(), 'Delete', [disk]);

    await type('outage/disasters', 'A volume is full');
    // The storage class of the development cluster cannot expand volumes.
    await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'StorageCannotGrow' });
  },
  TIMEOUT_MS,
);

test(
  'external servers are restored with the token that the page creates',
  async () => {
    const server = await ForeignOpenBao.start(space(), 'external');
    const token = await server.bao(['token', 'create', '-policy=root', '-field=token']);
    await space().kubectl('create', 'secret', 'generic', 'backup-login', `--from-literal=token=${token}`);
    await applyCluster(space(), 'openbao-backups', {
      external: { addresses: [server.address] },
      backup: { ...spec.backup, tokenSecretRef: { name: 'backup-login' } },
    } as SpecInput);
    await server.bao(['write', 'secret/greeting', 'value=backed-up']);
    await untilCondition(space(), 'openbao-backups', { type: 'BackupReady', status: 'True' });
    expect(await terminal().type('kubectl openbao backup openbao-backups --wait')).toEqual(succeeds());
    await server.bao(['write', 'secret/greeting', 'value=changed']);

    await using forward = await space().forward('external-0', API_PORT);
    await type('outage/restore', 'An external OpenBao', {
      env: { BAO_ADDR: `http://${forward.host}`, BAO_TOKEN: token },
      replies: [[/Type the name of the cluster/, 'openbao-backups']],
    });
    expect(await server.bao(['read', '-field=value', 'secret/greeting'])).toBe('backed-up');
  },
  TIMEOUT_MS,
);

test('all examples are typed', () => expect(examples.left()).toEqual([]));
