import { expect, test } from '@jest/globals';
import { desired } from '../../../src/kube/apply.ts';
import { Pod, Secret, StatefulSet } from '../../../src/kube/kinds.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { shared } from '../../servers/shared.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { createRestore, restore, untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('external-restore'));
const s3 = shared(() => StoreInCluster.open('s3'));

/** Milliseconds, only spent when something is wrong or the machine is busy. */
const TIMEOUT_MS = 900_000;

/** Stores a token under the name of a Secret with only the rights that the manual lists. */
async function storeToken(
  name: string,
  openbao: ForeignOpenBao,
  capability: 'read' | 'update',
  path = 'snapshot',
): Promise<void> {
  const rule = `path "sys/storage/raft/${path}" { capabilities = ["${capability}"] }`;
  await openbao.bao(['write', `sys/policies/acl/${name}`, `policy=${rule}`]);
  const token = await openbao.bao(['token', 'create', `-policy=${name}`, '-period=24h', '-field=token']);
  await space().apply(desired(Secret, { metadata: { name }, stringData: { token } }));
}

/** Has the operator back up a server that others run, under the name of that server with `-backups`. */
async function backUp(name: string, openbao: ForeignOpenBao, bucket: string): Promise<void> {
  const tokenSecretRef = { name: `${name}-backup-login` };
  await storeToken(tokenSecretRef.name, openbao, 'read');
  const target = { ...s3().target(bucket), credentialsSecretRef: { name: 's3' } };
  const spec = { external: { addresses: [openbao.address] }, backup: { tokenSecretRef, target } };
  await applyCluster(space(), `${name}-backups`, spec as SpecInput);
  await untilCondition(space(), `${name}-backups`, { type: 'Ready', status: 'True' });
}

/** What must stay as it is, of the objects of a server that others run. */
async function untouched(name: string): Promise<unknown> {
  const namespace = space().name;
  const pod = await space().client.get(Pod, { namespace, name: `${name}-0` });
  const set = await space().client.get(StatefulSet, { namespace, name });
  return [pod?.metadata.uid, pod?.status?.containerStatuses?.[0]?.restartCount, set?.metadata.generation];
}

test(
  'LOGIN-3: the data of another server is restored into one that others run, ' +
    'which asks for its unseal keys and a new token for backups',
  async () => {
    await space().apply(s3().secret('s3'));
    const bucket = await s3().newBucket();
    const [from, to] = await Promise.all([ForeignOpenBao.start(space(), 'from'), ForeignOpenBao.start(space(), 'to')]);
    await from.bao(['kv', 'put', 'secret/greeting', 'value=backed up']);
    await Promise.all([backUp('from', from, bucket), backUp('to', to, bucket)]);
    await space().kubectl('create', 'job', '--from=cronjob/from-backups-backup', 'first');
    expect((await endOf(space(), 'first')).report?.backup).toBeDefined();
    await Promise.all([
      from.bao(['kv', 'put', 'secret/greeting', 'value=changed since']),
      to.bao(['kv', 'put', 'secret/greeting', 'value=of another cluster']),
      storeToken('restore-login', to, 'update', 'snapshot-force'),
    ]);
    const before = await untouched('to');

    const wanted = { cluster: 'to-backups', source: { cluster: 'from-backups' } };
    const refused = await restore(space(), 'without-login', wanted);
    expect(refused).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(/^spec\.tokenSecretRef is missing/) as unknown,
    });

    await createRestore(space(), 'move', {
      ...wanted,
      force: true,
      tokenSecretRef: { name: 'restore-login' },
    });
    const { status } = await untilPhase(space(), 'move', 'Settling', 'Failed', 'Unknown');
    expect(status?.phase).toBe('Settling');
    const asked = await space().until(
      OpenBaoRestores,
      'move',
      'asks for keys',
      ({ status: now }) => now?.message?.includes('sealed') === true,
    );
    expect(asked.status?.message).toContain(`kubectl exec -it to-0 --namespace=${space().name} -- bao operator unseal`);
    await to.unseal(from);
    const { status: end } = await untilPhase(space(), 'move', 'Completed', 'Failed', 'Unknown');
    expect(end).toMatchObject({
      phase: 'Completed',
      snapshot: expect.stringContaining('to-backups') as unknown,
    });
    expect(await to.bao(['kv', 'get', '-field=value', 'secret/greeting'], from)).toBe('backed up');
    expect(await untouched('to')).toEqual(before);

    // The token of its backups is not in the data of the other server.
    await untilCondition(space(), 'to-backups', {
      type: 'BackupReady',
      status: 'False',
      reason: 'LoginRefused',
    });
    const create = ['token', 'create', '-policy=from-backup-login', '-period=24h', '-field=token'];
    const stringData = { token: await to.bao(create, from) };
    await space().apply(desired(Secret, { metadata: { name: 'to-backup-login' }, stringData }));
    await untilCondition(space(), 'to-backups', { type: 'BackupReady', status: 'True' });
  },
  TIMEOUT_MS,
);
