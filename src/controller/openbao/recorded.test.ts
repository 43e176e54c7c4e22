import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { login } from '../../openbao/login.ts';
import { OpenBaoNode } from '../../openbao/node.ts';
import { ID, recordings, replay } from '../../openbao/testing/recordings.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { readBackupRole, roleFinding } from './backup-role.ts';
import { readClusterId } from './maintenance.ts';
import { OPERATOR_MOUNT, OPERATOR_ROLE } from './operator-login.ts';
import { giveVotes, readPeers } from './raft.ts';
import { updateTokenKeys } from './token-keys.ts';

const signal = AbortSignal.timeout(300_000);
/** The identity that the recorded role `backup` accepts. */
const BACKUPS = {
  audience: 'openbao-internal',
  namespace: 'openbao',
  account: 'backup-cluster-backup-serviceaccount',
};

describe.each(recordings())('OpenBao %s', (_version, recording) => {
  /** Lets `work` ask a server in these situations with the rights of the operator. */
  async function at<T>(situations: string[], work: (send: SendToLeader, node: OpenBaoNode) => Promise<T>): Promise<T> {
    await using server = await replay(recording, ...situations);
    const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
    try {
      return await work((method, path, body) => node.request(method, path, { body, signal }), node);
    } finally {
      node.close();
    }
  }

  test('the members of the Raft cluster are read, and a vote is given', async () => {
    const peers = await at(['active'], readPeers);
    expect(peers.map(({ node_id: id }) => id).toSorted()).toEqual(['node-0', 'node-1', 'node-2']);
    expect(peers.filter(({ leader }) => leader)).toHaveLength(1);
    expect(peers.every(({ voter }) => voter)).toBe(true);
    const silent = peers.map((peer) => ({ ...peer, voter: false }));
    await at(['active'], (send) => giveVotes(send, ['node-1'], silent));
  });

  test('the active server reports the id of its cluster', async () => {
    expect(await at(['active'], readClusterId)).toBe(ID);
  });

  test.each([
    ['active', 'backup', 'RoleFits'],
    ['unknown role', 'nobody', 'RoleMissing'],
  ])('the role of backups is read: %s', async (situation, role, reason) => {
    const place = { mount: 'jwt', role };
    const found = await at([situation], (send) => readBackupRole(send, place));
    expect(roleFinding(found, place, BACKUPS)).toMatchObject({ reason });
  });

  test('the JWT method gets a new key of Kubernetes beside the one that it has', async () => {
    const { publicKey } = generateKeyPairSync('ed25519');
    const key = publicKey.export({ type: 'spki', format: 'pem' });
    const issuer = { issuer: 'https://kubernetes.default.svc', keys: [key] };
    const written: unknown[] = [];
    const changed = await at(['active'], (send) => {
      const readOnly: SendToLeader = (method, path, body) =>
        method === 'GET' ? send(method, path) : Promise.resolve(void written.push(path, body));
      return updateTokenKeys(readOnly, issuer, []);
    });
    expect(changed).toEqual(['jwt']);
    const keys = [expect.stringMatching(/^-----BEGIN PUBLIC KEY/), key];
    expect(written).toEqual([
      'auth/jwt/config',
      expect.objectContaining({ bound_issuer: issuer.issuer, jwt_validation_pubkeys: keys }),
    ]);
  });

  test('the operator logs in, and a missing role is distinguished from a missing login', async () => {
    const logIn = (situation: string): Promise<unknown> =>
      at([situation], (_ask, node) =>
        login(node, { kind: 'jwt', mount: OPERATOR_MOUNT, role: OPERATOR_ROLE, jwt: 'a.b.c' }, signal),
      );
    await expect(logIn('active')).resolves.toMatchObject({ token: 's.token' });
    await expect(logIn('unknown operator role')).rejects.toMatchObject({
      code: 'login-refused',
      message: expect.stringMatching(/invalid role name/),
    });
  });
});
