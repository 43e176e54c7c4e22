import { expect, test } from '@jest/globals';
import { Secret } from '../../kube/kinds.ts';
import { apiWith, stateOf } from '../testing/states.ts';
import { adviceOnNotify } from './notify.ts';

test('a notifySecretRef without a Secret or without a URL needs attention', async () => {
  const kube = apiWith([]);
  kube.put(Secret, { metadata: { name: 'good' }, data: { failureUrl: btoa('https://a') } });
  kube.put(Secret, { metadata: { name: 'typo' }, data: { url: btoa('https://a') } });
  const ref = (name: string): object => ({ notifySecretRef: { name } });
  const { cluster } = stateOf('prod');
  const spec = { backup: { ...ref('good'), rehearsal: ref('typo'), copies: [ref('gone'), {}] } };
  expect(await adviceOnNotify(kube.client, { cluster: { ...cluster, spec }, typed: [] })).toEqual([
    {
      says: expect.stringContaining('typo in notifySecretRef has neither'),
      commands: ['kubectl edit secret typo'],
    },
    {
      says: expect.stringContaining('gone in notifySecretRef does not exist'),
      commands: [expect.stringContaining('create secret generic gone')],
    },
  ]);
});
