/**
 * Types the commands of the pages on running a cluster, on one cluster of three members from its start to its deletion.
 */
import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { DEFAULT_OPENBAO_VERSION } from '../../../src/api/cluster/spec.ts';
import { PersistentVolumeClaim, Pod, Secret } from '../../../src/kube/kinds.ts';
import type { Kind, KubeObject } from '../../../src/kube/object.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { applyCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const CLUSTERS = 'docs/run/clusters.md';
const NODES = 'docs/run/nodes.md';
const UPGRADES = 'docs/run/upgrades.md';

/** Milliseconds for a test in which members start. */
const TIMEOUT_MS = 600_000;

const LEAVE_SHELL: Differences = { replies: [[/leave it with exit/, 'exit']] };
const NEW_PASSWORD = 'chosen-by-the-reader';

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('manual-clusters'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

/** Types the next example of a section, and returns its output. */
const type = (page: string, section: string, differences?: Differences): Promise<string> =>
  typeExample(terminal(), space().name, examples.take(page, section), differences);

/** The same in the shell of `kubectl openbao login`. */
function typeInLogin(page: string, section: string, differences?: Differences): Promise<string> {
  const example = examples.take(page, section);
  const script = 'kubectl openbao login bao -- bash -ec "$COMMANDS"';
  const env = { COMMANDS: example.script };
  return typeExample(terminal(), space().name, { ...example, script }, { ...differences, env });
}

const ref = (name: string) => ({ namespace: space().name, name });
const change = (spec: SpecInput) => space().client.patch(OpenBaoClusters, ref('bao'), { spec });
const auditTo = (path: string): SpecInput => ({
  configuration: { audit: [{ file: { file: { options: { file_path: path } } } }] },
});
const AUDIT = auditTo('/openbao/audit/audit.log');

async function untilSettled(): Promise<void> {
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
}

/** Runs `action`, and waits until each of these objects has been created again. */
async function untilReplaced(
  objects: readonly (readonly [kind: Kind<KubeObject>, name: string])[],
  action: () => Promise<unknown>,
): Promise<void> {
  const before = await Promise.all(objects.map(([kind, name]) => space().client.get(kind, ref(name))));
  expect(before).not.toContain(undefined);
  await action();
  const uids = before.map((object) => object?.metadata.uid);
  for (const [kind, name] of objects)
    await space().until(kind, name, 'is new', ({ metadata }) => !uids.includes(metadata.uid));
}

test(
  'a new cluster is healthy, and lists what it lacks for production',
  async () => {
    const { target } = await s3().backupFrom(space());
    const backup = { target, schedule: '0 3 * * *' };
    // An election on a busy node would fail the command that is typed at that moment.
    const raft = { performanceMultiplier: 5 };
    await applyCluster(space(), 'bao', {
      version: VERSIONS.previousOpenbao,
      backup,
      raft,
      auditStorage: { size: '1Gi' },
      ...AUDIT,
    });
    await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
    await markKeysSaved(space().client, space().name);
    await untilCondition(space(), 'bao', { type: 'BackupRestorable', status: 'Unknown' });
    await untilSettled();
    await type(CLUSTERS, 'Check a cluster');
    await type(CLUSTERS, 'Check a cluster');
    await type(CLUSTERS, 'The audit volume');
    await type('docs/run/production.md', 'Checklist');
  },
  TIMEOUT_MS,
);

test(
  'the administrator logs in with the password of the Secret, and in an emergency without it',
  async () => {
    await type(CLUSTERS, 'Log in', LEAVE_SHELL);
    await type(CLUSTERS, 'Log in');
    expect(await type(CLUSTERS, 'Save the password')).toMatch(/^[0-9a-f]{40}$/);
    await type(CLUSTERS, 'Check the emergency login before you need it');
    await type(CLUSTERS, 'Locked out', LEAVE_SHELL);
    await type(CLUSTERS, 'Locked out');
  },
  TIMEOUT_MS,
);

test(
  "the emergency login is switched off, and an administrator's token brings it back",
  async () => {
    await type(CLUSTERS, 'Switch the emergency login off');
    await change({ emergencyLogin: true });
    await untilCondition(space(), 'bao', {
      type: 'EmergencyLoginReady',
      status: 'False',
      reason: 'NotPrepared',
    });
    await typeInLogin(CLUSTERS, "Give the operator an administrator's token");
    // A change of the spec has the operator log in now, instead of within ten minutes.
    await space().client.patch(OpenBaoClusters, ref('bao'), { spec: { backup: { timeZone: 'UTC' } } });
    await untilCondition(space(), 'bao', { type: 'EmergencyLoginReady', status: 'True' });
  },
  TIMEOUT_MS,
);

test(
  'a change of an audit device is refused, and another change replaces all members',
  async () => {
    await change(auditTo('stdout'));
    await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True' });
    await type(CLUSTERS, 'Change an audit device');
    await change(AUDIT);
    await untilSettled();

    const members = ['bao-0', 'bao-1', 'bao-2'].map((pod) => [Pod, pod] as const);
    await untilReplaced(members, () => type(CLUSTERS, 'Change it'));
    await untilSettled();
  },
  TIMEOUT_MS,
);

test(
  'a member moves with its volumes, and without them',
  async () => {
    await type(NODES, 'Drain a node');
    await type(NODES, 'A node dies');
    expect(await type(NODES, 'Where members run')).toMatch(/NODE[^]*bao-0[^]*bao-1[^]*bao-2/);
    await type(NODES, 'If you have fewer than three zones');

    await untilReplaced([[Pod, 'bao-2']], () => type(NODES, 'Move a member with its volume'));
    await space().untilReady('bao-2');
    await untilSettled();

    const claims = ['audit-bao-2', 'data-bao-2'].map((claim) => [PersistentVolumeClaim, claim] as const);
    await untilReplaced([...claims, [Pod, 'bao-2']], async () => {
      await type(NODES, 'Move a member whose volume cannot move');
      await type(NODES, 'Move a member whose volume cannot move');
    });
    await space().untilReady('bao-2');
    await untilSettled();
  },
  TIMEOUT_MS,
);

test(
  'an upgrade shows its progress, and names the backup from before it',
  async () => {
    expect(await typeInLogin(UPGRADES, 'If the operator cannot check the mounts')).toMatch(/userpass[^]*cubbyhole/);
    await type(UPGRADES, 'If the operator cannot check the mounts');

    await type(UPGRADES, 'Upgrade a cluster', {
      replace: { [DEFAULT_OPENBAO_VERSION]: VERSIONS.nextOpenbao },
    });
    await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'False', reason: 'Replacing' });
    await type(UPGRADES, 'Upgrade a cluster');
    await type(UPGRADES, 'Upgrade a cluster');
    expect(
      await space().kubectl('get', 'openbaocluster/bao', '--output=jsonpath={.status.upgrade.snapshot}'),
    ).toContain('-pre-upgrade-');
    await untilSettled();
  },
  TIMEOUT_MS,
);

test(
  'a replaced password works without the Secret',
  async () => {
    await typeInLogin(CLUSTERS, 'Replace the password', { replies: [[/Logged in as admin/, NEW_PASSWORD]] });
    await type(CLUSTERS, 'Replace the password');
    const output = await typeInLogin(CLUSTERS, 'Log in without the Secret', {
      replies: [[/will be hidden/, NEW_PASSWORD]],
    });
    expect(output).toContain('Not logged in');
  },
  TIMEOUT_MS,
);

test(
  'a deleted CA is replaced',
  async () => {
    await untilReplaced([[Secret, 'bao-ca']], async () => {
      await type(CLUSTERS, 'Replace the CA');
      // Lets the operator reconcile now, instead of within ten minutes.
      await space().kubectl('annotate', 'openbaocluster/bao', 'poked=true');
    });
  },
  TIMEOUT_MS,
);

test(
  'a deleted cluster leaves its volumes and its seal key, until they are deleted too',
  async () => {
    const kept = async () => [
      ...(await space().client.list(PersistentVolumeClaim, { namespace: space().name })),
      ...[await space().client.get(Secret, ref('bao-unseal-key'))].filter((secret) => secret !== undefined),
    ];
    await type(CLUSTERS, 'Delete it');
    expect(await kept()).toHaveLength(7);
    await type(CLUSTERS, 'Delete the data too');
    expect(await kept()).toEqual([]);
  },
  TIMEOUT_MS,
);

test('a deletion that waits for a finalizer can be ended', async () => {
  await applyCluster(space(), 'bao', { paused: true });
  // The operator of the other tests keeps running, and would remove its own finalizer.
  await space().client.patch(OpenBaoClusters, ref('bao'), { metadata: { finalizers: ['example.com/wait'] } });
  await space().kubectl('delete', 'openbaocluster/bao', '--wait=false');
  await type(CLUSTERS, 'If the deletion does not end');
  expect(await space().client.get(OpenBaoClusters, ref('bao'))).toBeUndefined();
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));
