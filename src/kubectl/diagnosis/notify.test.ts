import { expect, test } from '@jest/globals';
import type { Reader } from '../connection/access.ts';
import { stateOf } from '../testing/states.ts';
import { adviceOnNotify } from './notify.ts';

test('a notifySecretRef without a Secret or without a URL needs attention', async () => {
  const secrets: Record<string, object> = {
    good: { data: { failureUrl: btoa('https://a') } },
    typo: { data: { url: btoa('https://a') } },
  };
  const client = {
    get: (_kind: unknown, { name }: { name: string }) => Promise.resolve(secrets[name]),
  } as unknown as Reader;
  const ref = (name: string): object => ({ notifySecretRef: { name } });
  const { cluster } = stateOf('prod');
  const spec = { backup: { ...ref('good'), rehearsal: ref('typo'), copies: [ref('gone'), {}] } };
  expect(await adviceOnNotify(client, { cluster: { ...cluster, spec }, typed: [] })).toEqual([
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
