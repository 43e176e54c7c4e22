/** Disasters of a cluster that has the README's manifest, and no other setting but its version and size. */
import { expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { Namespace } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { SYNC_FROM_GIT, writeManifests } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { shortcutsFor } from '../kubectl/action-cases.ts';

const TIMEOUT_MS = 900_000;
const { previousOpenbao: OLD, nextOpenbao: NEW } = VERSIONS;

const space = shared(() => TestNamespace.create('drill-defaults'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const { type, asAdmin, read } = shortcutsFor(space, terminal);
let target: object | undefined;

async function apply(version: string): Promise<void> {
  target ??= (await s3().backupFrom(space())).target;
  const backup = { schedule: '0 3 1 1 *', target };
  await writeManifests(terminal(), { version, replicas: 1, resources: CPU_SHARE, backup } as never, s3());
  await type(SYNC_FROM_GIT);
}

/** What `status` prints, with each command on one line. */
const readStatus = async (): Promise<string> => (await type('kubectl openbao status')).replaceAll('\\\n', '');

/** The first command of this form that `status` prints. */
async function printed(command: RegExp): Promise<string> {
  const status = await readStatus();
  return command.exec(status)?.[0] ?? `echo '${status}'; false`;
}

test(
  'KEYFILE-7, UPG-7: an unsaved seal key needs attention, and outlasts its namespace until it is saved',
  async () => {
    await apply(OLD);
    await untilCondition(space(), 'bao', { type: 'BackupRestorable', status: 'False', reason: 'SealKeyNotSaved' });
    for (const type of ['Ready', 'BackupHealthy'] as const)
      await untilCondition(space(), 'bao', { type, status: 'True' });
    expect(await type('kubectl openbao status')).toMatch(/needs attention[^]*seal-key save/);
    await asAdmin('bao secrets enable -path=secret kv; bao write secret/precious value=backed-up');
    await type('kubectl openbao backup --wait');
    expect(await read('cronjob/bao-rehearsal', '.spec.schedule')).toBe('0 5 * * 0');

    await space().client.delete(Namespace, { name: space().name });
    const left = () => space().kubectl('get', 'openbaoclusters,pods,pvc,secrets', '--output=name');
    await until('only the seal key is left', async () => (await left()) === 'secret/bao-unseal-key', 240_000);
    await type((await printed(/kubectl openbao seal-key save .*/)).replace(/--file=\S+/, '--file=key.yaml'));
    await space().kubectl('wait', '--for=delete', `namespace/${space().name}`, '--timeout=4m');
  },
  TIMEOUT_MS,
);

test(
  'INIT-13: the same manifest then waits for a choice, without a seal key and without a Service',
  async () => {
    (await TestNamespace.create(space().name, { exactName: true })).client.close();
    await apply(NEW);
    await untilCondition(space(), 'bao', { type: 'Initialized', status: 'False', reason: 'BackupsFound' });
    expect(await type('kubectl get secrets,services,cronjobs --output=name')).not.toMatch(
      /unseal-key|^service\/bao$|cronjob/m,
    );
    expect(await readStatus()).toMatch(/kubectl annotate .*\.snap[^]*kubectl annotate .*=none/);
  },
  TIMEOUT_MS,
);

test(
  'INIT-14: the chosen backup comes back with its minor version, and then has that of the manifest',
  async () => {
    await type('kubectl openbao seal-key load key.yaml');
    await type(await printed(/kubectl annotate .*\.snap/));
    await untilCondition(space(), 'bao', { type: 'Initialized', status: 'True', reason: 'Restored' });
    // The fallback's two versions have the same minor version.
    const isLaterMinor = !NEW.startsWith(OLD.replace(/\d+$/, ''));
    expect(await read('openbaocluster/bao', '.status.initFrom.version')).toBe(isLaterMinor ? OLD : '');
    const { status } = await space().until(OpenBaoClusters, 'bao', 'is upgraded', (now) => now.status?.version === NEW);
    expect(status?.upgrade?.rehearsal?.count).toBe(isLaterMinor ? 0 : undefined);
    await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
    expect(await asAdmin('bao read -field=value secret/precious')).toContain('backed-up');
  },
  TIMEOUT_MS,
);
