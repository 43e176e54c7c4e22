import { describe, expect, test } from '@jest/globals';
import { Secret } from '../../kube/kinds.ts';
import { type ClusterContext, contextOf } from '../model/context.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { maintainRaft } from './maintenance.ts';
import { giveAdminToken } from './testing/with-logins.ts';

/**
 * A cluster whose data was restored from an OpenBao that never knew the operator, with the types of its auth methods by
 * path.
 */
function moved(mounts: Readonly<Record<string, string>>): { kube: OperatorFixture; ctx: ClusterContext } {
  const kube = new OperatorFixture();
  const target = { bucket: 'backups', region: 'eu-central-1' };
  const cluster = kube.putCluster('bao', { replicas: 1, backup: { jwtAuthRole: 'backup', target } });
  const { openbao, operator } = kube;
  kube.putSealKey('bao');
  openbao.serve(['bao-0'], { foreign: true, adminPolicy: 'admin' });
  for (const [path, type] of Object.entries(mounts)) openbao.request('POST', `sys/auth/${path}`, { type });
  operator.maintenanceSchedule.forget(cluster.metadata);
  return { kube, ctx: contextOf(operator, cluster, new AbortController().signal) };
}

const around = { ready: ['bao-0'], shrinks: false };
const secretOf = ({ operator }: ClusterContext) =>
  operator.client.get(Secret, { namespace: 'team', name: 'bao-admin-token' });

describe('an operator that restored data does not know', () => {
  test('creates its login and that of backups with the token of an administrator, and deletes the token', async () => {
    const { kube, ctx } = moved({ userpass: 'userpass' });
    giveAdminToken(kube, 's.admin');
    const { findings } = await maintainRaft(ctx, around);
    expect(findings).toContainEqual(expect.objectContaining({ type: 'OperatorAccess', status: 'True' }));
    expect(kube.openbao.writes).toEqual(
      expect.arrayContaining([
        'POST sys/auth/openbao-operator',
        'POST auth/openbao-operator/role/restore',
        'POST auth/openbao-operator-recovery/role/recovery',
        'POST sys/auth/openbao-operator-backup',
        'POST auth/openbao-operator-backup/role/backup',
      ]),
    );
    expect(await secretOf(ctx)).toBeUndefined();
  });

  test('leaves a JWT login alone that is there, and mounts nothing twice', async () => {
    const { kube, ctx } = moved({ jwt: 'jwt', 'openbao-operator': 'kubernetes' });
    giveAdminToken(kube, 's.admin');
    await maintainRaft(ctx, around);
    const { writes } = kube.openbao;
    expect(writes).toContain('POST auth/openbao-operator/config');
    expect(writes.filter((write) => /sys\/auth\/(jwt|openbao-operator)$|auth\/jwt/.test(write))).toEqual([]);
  });

  test('reports when the token may not do that, and keeps it', async () => {
    const { kube, ctx } = moved({});
    giveAdminToken(kube, 's.reader');
    kube.openbao.putToken('s.reader', 'auth/userpass/login', 'default');
    const { findings } = await maintainRaft(ctx, around);
    expect(findings).toMatchObject([
      {
        status: 'False',
        message: expect.stringMatching(/^Secret bao-admin-token: its token cannot let the operator in: /),
      },
    ]);
    expect(await secretOf(ctx)).toBeDefined();
  });
});
