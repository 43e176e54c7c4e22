import { expect, test } from '@jest/globals';
import { backupSchema } from '../../../api/cluster/backup.ts';
import { credentialsProblem } from './check-secrets.ts';

const azure = { provider: 'azure', azure: { storageAccount: 'account' } };
const irsa = { roleArn: 'arn:aws:iam::1:role/backup' };

test.each([
  [{}, ['accessKeyId', 'secretAccessKey', 'region'], undefined],
  [{}, ['caCert', 'region'], undefined],
  [{}, undefined, 'does not exist. Create it with accessKeyId and secretAccessKey'],
  [
    {},
    ['accessKeyId', 'secretKey'],
    'lacks the key secretAccessKey (it has accessKeyId, secretKey). It needs accessKeyId and secretAccessKey',
  ],
  [irsa, ['caCert'], undefined],
  [
    irsa,
    ['accessKeyId', 'secretAccessKey'],
    'has accessKeyId, secretAccessKey, which cannot be combined with target.roleArn. Remove one of them',
  ],
  [{ provider: 'gcs' }, ['key.json'], 'lacks the key credentials.json (it has key.json). It needs credentials.json'],
  [azure, ['connectionString', 'caCert'], undefined],
  [
    azure,
    ['key'],
    'lacks the key accountKey (it has key). ' +
      'It needs accountKey, or connectionString, or sasToken, or tenantId and clientId and clientSecret',
  ],
  [azure, ['sasToken', 'proxy'], undefined],
  [azure, ['tenantId', 'clientId', 'clientSecret'], undefined],
  [azure, ['accountKey', 'clientId'], undefined],
  [azure, ['accountKey', 'connectionString'], 'has both accountKey and connectionString. Keep one of them'],
])('a target %j with the keys %j: %s', (target, keys, problem) => {
  const backup = backupSchema.parse({ jwtAuthRole: 'backup', target: { bucket: 'b', ...target } });
  expect(credentialsProblem(backup.target, keys)?.message).toBe(problem);
});
