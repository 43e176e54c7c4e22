/** The printed commands that replace volumes, or choose the data of a cluster that is created again. */
import { afterAll, beforeAll, expect } from '@jest/globals';
import { action, commandOf } from '../../../src/advice/actions.ts';
import { acceptedValue } from '../../../src/api/cluster/disk-check.ts';
import { PersistentVolumeClaim, Pod } from '../../../src/kube/kinds.ts';
import { COPY_PREFIX } from '../../../src/kubectl/rescue/scripts.ts';
import { auditVolumeOf } from '../../../src/model/audit-volume.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { isReady } from '../../../src/model/members.ts';
import { PATHS, SERVER } from '../../../src/model/server-pod.ts';
import { testCommands } from '../../printed/cases.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { setReclaimPolicy } from '../drills/disks.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { writeManifests } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { onNode } from '../harness/node.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { type DiskAction, runnerOn, shortcutsFor } from './action-cases.ts';

const space = shared(() => TestNamespace.create('disk-actions'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

const cluster = 'bao';
const pod = 'bao-2';
/**
 * What earlier cases have made: the settings of backups, a backup with `spare/`, the output of the rescue, and the
 * disks that were retained.
 */
const made = { backup: {}, good: '', rescued: '', retained: [] as string[] };

const { type, asAdmin, read } = shortcutsFor(space, terminal);
const diskOf = (claim: string) => read(`pvc/${claim}`, '.spec.volumeName');
const untilReady = () => untilCondition(space(), cluster, { type: 'Ready', status: 'True' });
const manifest = (spec: object) =>
  writeManifests(
    terminal(),
    { resources: CPU_SHARE, auditStorage: {}, backup: made.backup, ...spec } as never,
    store(),
  );

async function expectValue(value: string): Promise<void> {
  await untilReady();
  expect(await asAdmin('bao read -field=value secret/db')).toContain(value);
}

async function untilAllVote(): Promise<void> {
  await untilReady();
  const voters = async () => (await asAdmin('bao operator raft list-peers')).match(/ true$/gm)?.length;
  await until('three members vote', async () => (await voters()) === 3, 120_000);
}

/** Expects that the member gets another disk, and joins again. */
async function expectNewDisk(replace: () => Promise<unknown>): Promise<void> {
  const before = await diskOf('data-bao-2');
  await replace();
  await space().until(
    PersistentVolumeClaim,
    'data-bao-2',
    'is new',
    ({ spec }) => (spec?.volumeName ?? before) !== before,
  );
  await space().until(Pod, pod, 'is ready', isReady);
  await untilAllVote();
}

async function expectRetained(claim: string, release: () => Promise<unknown>): Promise<void> {
  const disk = await diskOf(claim);
  await release();
  made.retained.push(disk);
  expect(await read(`pv/${disk}`, '.spec.persistentVolumeReclaimPolicy')).toBe('Retain');
}

beforeAll(async () => {
  made.backup = { target: (await store().backupFrom(space())).target };
  await manifest({ replicas: 3 });
  await type('kubectl apply --filename=manifests/');
  await untilAllVote();
  await asAdmin('for path in secret spare; do bao secrets enable -path=$path kv; bao write $path/db value=first; done');
});

afterAll(() => setReclaimPolicy(space(), 'Delete', made.retained));

testCommands(runnerOn<DiskAction>(terminal), {
  async replaceAuditVolume(run) {
    await expectRetained(auditVolumeOf(pod), () => run({ pod }));
    expect(await read(`pvc/${auditVolumeOf(pod)}`, '.metadata.deletionTimestamp')).not.toBe('');
  },
  async deleteVolume(run) {
    await expectNewDisk(() => run({ pod }));
    expect(made.retained).not.toContain(await diskOf(auditVolumeOf(pod)));
  },
  async rescue(run) {
    await type(
      'kubectl delete pvc data-bao-0 data-bao-2 --wait=false; kubectl delete pod bao-0 bao-2 --ignore-not-found',
    );
    await untilCondition(space(), cluster, { type: 'Stalled', status: 'True', reason: 'QuorumLost' });
    made.rescued = await run({ cluster, lost: ['bao-0', 'bao-2'], allowBehind: true });
    await expectValue('first');
  },
  async removeRescueCopy(run) {
    const copy = new RegExp(`${COPY_PREFIX}[\\w-]+`).exec(made.rescued)?.[0] ?? '';
    const listData = () => type(`kubectl exec bao-1 --container=${SERVER} -- ls ${PATHS.data}`);
    expect(await listData()).toContain(copy);
    await run({ pod: 'bao-1', copy }, { printedBy: made.rescued });
    expect(await listData()).not.toContain(COPY_PREFIX);
    await expectValue('first');
  },
  async replaceVolumes(run) {
    await untilAllVote();
    await expectRetained('data-bao-2', () => expectNewDisk(() => run({ pods: [pod] })));
  },
  async createClusterAgain(run) {
    made.good = /\S+\.snap/.exec(await type('kubectl openbao backup --wait'))?.[0] ?? '';
    await asAdmin('bao secrets disable spare; bao write secret/db value=second');
    await type('kubectl openbao backup --wait');
    const sealKey = await read('secret/bao-unseal-key', '.data.key');
    made.retained.push(await diskOf('data-bao-0'), await diskOf('data-bao-2'));
    await manifest({ replicas: 1, initFrom: {} });
    await expectRetained('data-bao-1', () => run({ cluster, keepsDisks: true }, { fill: { MANIFEST: 'manifests/' } }));
    await untilCondition(space(), cluster, { type: 'Initialized', status: 'False', reason: 'SourceUnusable' });
    expect(await read('secret/bao-unseal-key', '.data.key')).toBe(sealKey);
  },
  async chooseFirstBackup(run) {
    await run({ cluster, uid: await read('openbaocluster/bao', '.metadata.uid'), backup: made.good });
    await expectValue('first');
  },
  async acceptDisks(run) {
    const node = await read('pod/bao-0', '.spec.nodeName');
    const path = await read(`pv/${await diskOf('data-bao-0')}`, '.spec.hostPath.path');
    await onNode(node, 'cp', '-a', path, `${path}-old`);
    await asAdmin('for n in $(seq 60); do bao write secret/db value=third; done');
    await type('kubectl openbao backup --wait; kubectl delete openbaocluster bao --cascade=foreground');
    await onNode(node, 'sh', '-ec', 'rm -r "$0"; mv "$0-old" "$0"', path);
    await manifest({ replicas: 1 });
    await type('kubectl apply --filename=manifests/');
    await untilCondition(space(), cluster, { type: 'Stalled', status: 'True', reason: 'BackupAhead' });

    const { metadata, status } = await space().until(
      OpenBaoClusters,
      cluster,
      'has led',
      (now) => now.status?.diskCheck?.hasLed === true,
    );
    const choice = { cluster, uid: metadata.uid, value: status?.diskCheck ? acceptedValue(status.diskCheck) : '' };
    expect((await terminal().type('kubectl openbao status --output=json')).output).toContain(
      commandOf(action('acceptDisks', choice)),
    );
    await run(choice);
    await expectValue('first');
  },
});
