import { expect, test } from '@jest/globals';
import { parseTarget } from '../../src/api/parse-target.ts';
import { manifestKey } from '../../src/archive/keys.ts';
import { smallestPolicies } from '../../src/executor/operations/check/iam-policy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { CLUSTER, ExecutorHarness, type HarnessOptions } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());

test('INIT-3: verify reports a location as unused only until its first backup, whatever happens to that', async () => {
  const harness = await ExecutorHarness.on(openbao(), minio(), await minio().newProtectedBucket('versions'));
  const target = minio().target(harness.bucket);
  const verify = async (options?: HarnessOptions) => (await harness.run(['verify'], options)).report;
  const expectUsed = async (options?: HarnessOptions): Promise<void> => {
    const report = await verify(options);
    expect(report?.ok).toBe(false);
    expect(report).not.toHaveProperty('unused');
  };
  const location = { pathPrefix: '', namespace: 'default', cluster: CLUSTER };
  const { policy } = smallestPolicies(parseTarget(target), location);
  const credentials = await minio().credentialsWith(policy);
  expect(await verify({ credentials })).toMatchObject({ unused: true, failure: { code: 'object-missing' } });

  const { key = '', started, openbaoVersion } = (await harness.run(['backup'])).report?.backup ?? {};
  expect(await verify()).toMatchObject({ verified: { key, started, openbaoVersion } });

  await using store = await openFor(target, minio().credentials);
  await store.delete(manifestKey(key), neverAborted);
  await expectUsed();
  for (const object of await harness.objects()) await store.delete(object.key, neverAborted);
  await expectUsed();
  const blind = JSON.stringify(policy).replace(',"s3:ListBucketVersions"', '');
  await expectUsed({ credentials: await minio().credentialsWith(JSON.parse(blind) as never) });
});
