import { expect, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { MemoryOpenBao } from '../testing/memory-openbao.ts';
import { isReplaced, MEMBERS } from './members.ts';
import { aContext } from './testing/context.ts';

test('a member with the data of a Shamir seal asks for the old unseal keys, with the command', async () => {
  const openbao = new MemoryOpenBao();
  openbao.serve('bao-0', 'bao-1', 'bao-2');
  openbao.set('bao-0', { state: 'sealed' });
  const taskWith = async (migration: boolean) => {
    openbao.intercept = ({ server, path }) =>
      server === 'bao-0' && path === 'sys/seal-status'
        ? { body: { type: 'static', migration, initialized: true, sealed: true, version: '2.7.0' } }
        : undefined;
    const operator = {
      pods: { list: () => [] },
      client: { get: () => Promise.resolve(undefined) },
      now: () => new Date(),
    };
    const ctx = aContext({ status: { phase: 'Settling' }, operator, openbao });
    const { userTask } = await MEMBERS.observeFailure(ctx, new Failure('restore-unsettled', 'not back'));
    return userTask;
  };
  expect(await taskWith(true)).toBe(
    'the backup is of a Shamir seal, and 1 of 3 members are sealed. Enter the unseal keys of the cluster that was backed up, one for ' +
      'each run: kubectl exec -it bao-0 --namespace=team -- bao operator unseal -migrate -ca-cert=/openbao/tls/ca.crt',
  );
  expect(await taskWith(false)).toBeUndefined();
});

test('the first advice for a sealed member is a restart, since its seal key may fit', async () => {
  const openbao = new MemoryOpenBao();
  openbao.serve('bao-0', 'bao-1', 'bao-2');
  openbao.set('bao-2', { state: 'sealed' });
  const operator = { client: { get: () => Promise.resolve(undefined) }, now: () => new Date() };
  const ctx = aContext({ status: { phase: 'Settling' }, operator, openbao });
  await expect(isReplaced(ctx, undefined)).rejects.toMatchObject({
    code: 'restore-unsettled',
    hint: expect.stringMatching(/^Restart each sealed server: .* If it stays sealed, /),
  });
});
