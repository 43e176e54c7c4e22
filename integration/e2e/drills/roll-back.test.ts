/** Roll-backs of three members: undisturbed, and with a laptop that dies at each step beside a sync from Git. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { shared } from '../../servers/shared.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { SYNC_FROM_GIT, writeManifests } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { shortcutsFor } from '../kubectl/action-cases.ts';
import { setReclaimPolicy } from './disks.ts';

const TIMEOUT_MS = 900_000;
const { previousOpenbao: OLD, nextOpenbao: NEW } = VERSIONS;

const space = shared(() => TestNamespace.create('drill-roll-back'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const { type, asAdmin, read } = shortcutsFor(space, terminal);
const made = { target: {}, disks: [] as string[] };

async function apply(version: string, maxCount?: number): Promise<void> {
  const backup = { target: made.target, retention: { maxCount, maxAge: '2160h' } };
  const spec = { version, replicas: 3, resources: CPU_SHARE, backup, deletionPolicy: 'Delete' };
  await writeManifests(terminal(), { ...spec, upgrade: { preUpgradeSnapshot: true } } as never, s3());
  await type(SYNC_FROM_GIT);
}

async function untilRuns(version: string): Promise<void> {
  await type(`kubectl wait --for=jsonpath={.status.version}=${version} openbaocluster/bao --timeout=8m
    kubectl wait --for=jsonpath={.status.members}=3/3 openbaocluster/bao --timeout=5m`);
  for (const type of ['Upgraded', 'Ready', 'BackupReady'] as const)
    await untilCondition(space(), 'bao', { type, status: 'True' });
}

/** Upgrades, changes the secret, and reverts the manifest. Returns what the roll-back has to keep. */
async function upgradeAndRevert(): Promise<string[]> {
  await apply(NEW, 50);
  await untilRuns(NEW);
  await asAdmin('bao write secret/db value=after');
  await apply(OLD, 50);
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'False', reason: 'Downgrade' });
  for (const member of [0, 1, 2]) made.disks.push(await read(`pvc/data-bao-${member}`, '.spec.volumeName'));
  return identity();
}

const identity = () =>
  Promise.all([
    read('service/bao', '.spec.clusterIP'),
    read('secret/bao-ca', '.data'),
    read('secret/bao-unseal-key', '.data'),
  ]);

async function expectRolledBack(before: readonly string[]): Promise<void> {
  await untilRuns(OLD);
  expect(await identity()).toEqual(before);
  expect(await asAdmin('bao read -field=value secret/db')).toContain('before');
  expect(await type('kubectl openbao status')).toContain(': healthy');
  expect(await type('kubectl get configmaps')).not.toContain('roll-back');
  await apply(OLD);
  expect(await read('openbaocluster/bao', '.spec.backup.retention')).not.toContain('maxCount');
}

/** The `roll-back` that `status` prints, also while there is no cluster. */
async function printedRollBack(): Promise<string> {
  const status = await type('kubectl openbao status');
  return /kubectl openbao roll-back .*/.exec(status)?.[0] ?? `echo '${status}'; false`;
}

/** Kills the command with all its processes as soon as `until` succeeds. */
const killed = (command: string, until: string) =>
  type(
    `setsid ${command} --yes >killed.log 2>&1 &
    until ${until}; do kill -0 $! || { cat killed.log; exit 1; }; done
    kill -9 -- -$!`,
  );

beforeAll(async () => {
  made.target = (await s3().backupFrom(space())).target;
  await apply(OLD, 50);
  await untilRuns(OLD);
  await markKeysSaved(space().client, space().name);
  await asAdmin('bao secrets enable -path=secret kv; bao write secret/db value=before');
}, TIMEOUT_MS);

afterAll(() => setReclaimPolicy(space(), 'Delete', made.disks));

test(
  'UPG-5: three members go back, and Git still owns their manifest',
  async () => {
    const before = await upgradeAndRevert();
    expect(await type(await printedRollBack())).toContain(`bao runs OpenBao ${OLD}`);
    await expectRolledBack(before);
  },
  TIMEOUT_MS,
);

test(
  'UPG-6: a roll-back that is killed after each step is finished by what status prints, also beside a sync',
  async () => {
    const before = await upgradeAndRevert();
    const has = (object: string) => `kubectl get ${object} >/dev/null 2>&1`;

    await killed(await printedRollBack(), has('configmap/bao-roll-back'));
    await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'RollingBack' });
    await killed(await printedRollBack(), `! ${has('openbaocluster/bao')}`);
    await killed(await printedRollBack(), `! ${has('pvc/data-bao-0')}`);
    await type(SYNC_FROM_GIT);
    await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'RollingBack' });
    expect(await type('kubectl get statefulsets')).not.toContain('bao ');
    await killed(await printedRollBack(), `${SYNC_FROM_GIT} >/dev/null && ${has('statefulset/bao')}`);
    const output = await type('kubectl openbao roll-back --yes');

    expect(output).toMatch(/has made a backup.*kubectl openbao compare.*The upgraded disks stay/s);
    await expectRolledBack(before);
  },
  TIMEOUT_MS,
);
