import { afterAll, expect, test } from '@jest/globals';
import { DEFAULT_AUDIENCE } from '../../../src/api/audience.ts';
import { OpenBaoTenants } from '../../../src/provisioner/tenant.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { installOperator } from '../harness/release.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const AUDIENCE = 'our-own-audience';

const space = shared(() => TestNamespace.create('audience'));
const store = shared(() => StoreInCluster.open('s3'));

afterAll(() => installOperator());

test('AUTH-2, AUTH-3: a changed audience reaches tokens and tenants, and a role that lacks it is named', async () => {
  const backup = await store().backupFrom(space());
  await using bao = await ManagedCluster.start(space(), 'bao', { backup });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });

  await installOperator(
    ...['controller', 'provisioner'].flatMap((part) => [
      `${part}.extraEnv[0].name=OPENBAO_JWT_AUDIENCE`,
      `${part}.extraEnv[0].value=${AUDIENCE}`,
    ]),
  );
  const mismatch = { type: 'BackupReady', status: 'False', reason: 'AudienceMismatch' } as const;
  const { message } = await untilCondition(space(), 'bao', mismatch);
  expect(message).toContain(`role backup accepts the audience ${DEFAULT_AUDIENCE}, but backup tokens have ${AUDIENCE}`);

  const { apiVersion, kind } = OpenBaoTenants;
  await space().applyText(JSON.stringify({ apiVersion, kind, metadata: { name: 'us' }, spec: {} }));
  await space().until(OpenBaoTenants, 'us', 'has the new audience', ({ status }) => status?.audience === AUDIENCE);

  await bao.write('auth/jwt/role/backup', { role_type: 'jwt', bound_audiences: [AUDIENCE] });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'with-it');
  expect(await endOf(space(), 'with-it')).toMatchObject({ succeeded: true });
});
