import { expect, test } from '@jest/globals';
import { Secret } from '../../kube/kinds.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { aContext } from './testing/restores.ts';
import { ensureToken, readToken } from './token.ts';

/** A restore that finds a Secret under the name of its own. */
function contextFor(owner: object | undefined) {
  const data = { token: Buffer.from('t').toString('base64'), mark: Buffer.from('m').toString('base64') };
  const ownerReferences = owner && [owner];
  const kube = new OperatorFixture();
  kube.put(Secret, { metadata: { name: 'undo-restore-token', ownerReferences }, data });
  return aContext({}, kube);
}

test('the token of a restore is kept in a Secret, and made once', async () => {
  expect(await ensureToken(contextFor({ kind: 'OpenBaoRestore', uid: 'restore-undo' }))).toEqual({
    token: 't',
    mark: 'm',
  });
});

test.each([
  ['the user has to delete', undefined, 'config'],
  ['goes with an earlier restore of that name', { kind: 'OpenBaoRestore', uid: 'old' }, 'kubernetes-refused'],
])('no token is made while its Secret is one that %s', async (_case, owner, code) => {
  const ctx = contextFor(owner);
  await expect(ensureToken(ctx)).rejects.toMatchObject({
    code,
    message: 'Secret undo-restore-token already exists and belongs to something else',
  });
  expect(await readToken(ctx)).toBeUndefined();
});
