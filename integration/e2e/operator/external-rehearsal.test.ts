import { expect, test } from '@jest/globals';
import { desired } from '../../../src/kube/apply.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('external-rehearsal'));
const store = shared(() => StoreInCluster.open('s3'));

test('REH-1, SHAMIR-1: a backup of a server with a Shamir seal is accepted by a sandbox, and the plugin opens it with unseal keys', async () => {
  const openbao = await ForeignOpenBao.start(space(), 'theirs');
  await openbao.bao(['kv', 'put', 'secret/db', 'value=kept']);
  const policy = 'policy=path "sys/storage/raft/snapshot" { capabilities = ["read"] }';
  await openbao.bao(['write', 'sys/policies/acl/backup', policy]);
  const token = await openbao.bao(['token', 'create', '-policy=backup', '-period=24h', '-field=token']);
  await space().apply(desired(Secret, { metadata: { name: 'login' }, stringData: { token } }));
  const { target } = await store().backupFrom(space());
  const backup = { tokenSecretRef: { name: 'login' }, target, rehearsal: {} };
  await applyCluster(space(), 'bao', { external: { addresses: [openbao.address] }, backup });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'backup');
  expect(await endOf(space(), 'backup')).toMatchObject({ succeeded: true });
  await untilCondition(space(), 'bao', {
    type: 'BackupRestorable',
    reason: 'NotRehearsed',
    status: 'Unknown',
  });
  await space().kubectl('create', 'job', '--from=cronjob/bao-rehearsal', 'rehearsal');
  expect(await endOf(space(), 'rehearsal')).toMatchObject({
    succeeded: true,
    report: { rehearsal: { level: 2 } },
  });
  const { message } = await untilCondition(space(), 'bao', {
    type: 'BackupRestorable',
    reason: 'NotOpened',
    status: 'Unknown',
  });
  expect(message).toContain('only people with its unseal keys');

  await using terminal = await Terminal.open(space().name);
  await using forward = await space().forward('theirs-0', 8200);
  const root = (await openbao.bao(['token', 'create', '-policy=root', '-field=token'])).trim();
  const key = openbao.unsealKey ?? '';
  const { code, output } = await terminal.type(
    `kubectl openbao recover secret/db --file=db.json; cat db.json
     echo "Unseal Key 1: $KEY" > keys; kubectl openbao compare latest latest --sandbox --unseal-keys-file=keys`,
    { env: { BAO_ADDR: `http://${forward.host}`, BAO_TOKEN: root, KEY: key }, replies: [[/hidden/, key]] },
  );
  expect({ code, output }).toEqual({ code: 0, output: expect.stringMatching(/"kept"[^]*No difference/) });
  expect(output).not.toContain(key);
});
