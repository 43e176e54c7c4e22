import { expect, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { isReplaced, MEMBERS } from './members.ts';
import { aContext } from './testing/restores.ts';

test('a member with the data of a Shamir seal asks for the old unseal keys, with the command', async () => {
  const kube = new OperatorFixture();
  kube.openbao.serve(['bao-0', 'bao-1', 'bao-2']);
  kube.openbao.seal('bao-0');
  const taskWith = async (migration: boolean) => {
    kube.openbao.override('bao-0', 'sys/seal-status', { migration });
    const ctx = aContext({ status: { phase: 'Settling' } }, kube);
    const { userTask } = await MEMBERS.observeFailure(ctx, new Failure('restore-unsettled', 'not back'));
    return userTask;
  };
  expect(await taskWith(true)).toBe(
    'the backup is of a Shamir seal, and 1 of 3 members are sealed. ' +
      'Enter the unseal keys of the cluster that was backed up, one for ' +
      'each run: kubectl exec -it bao-0 --namespace=team -- bao operator unseal -migrate -ca-cert=/openbao/tls/ca.crt',
  );
  expect(await taskWith(false)).toBeUndefined();
});

test('the first advice for a sealed member is a restart, since its seal key may fit', async () => {
  const kube = new OperatorFixture();
  kube.openbao.serve(['bao-0', 'bao-1', 'bao-2']);
  kube.openbao.seal('bao-2');
  const ctx = aContext({ status: { phase: 'Settling' } }, kube);
  await expect(isReplaced(ctx, undefined)).rejects.toMatchObject({
    code: 'restore-unsettled',
    hint: expect.stringMatching(/^Restart each sealed server: .* If it stays sealed, /),
  });
});
