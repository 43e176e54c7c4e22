import { expect, test } from '@jest/globals';
import type { LiveServer } from '../../live/server.ts';
import { withoutRebuilds } from './rebuilds.ts';

test('a run that is not killed puts the settings back, also on a server that rounds durations', async () => {
  const own = {
    disable: false,
    expiry: '72h',
    auto_rebuild: false,
    enable_delta: false,
    auto_rebuild_grace_period: '12h',
    delta_rebuild_interval: '15m',
  };
  let config: object = own;
  const request: LiveServer['node']['request'] = (_method, _path, options) => {
    config = { ...config, ...(JSON.parse(JSON.stringify(options?.body ?? {}).replace(/\.\d+s/, 's')) as object) };
    return Promise.resolve({ data: config });
  };
  const live = { node: { request, address: 'live' }, token: '', namespace: '', signal: new AbortController().signal };
  let meanwhile: object = {};

  await withoutRebuilds({ live, namespace: '', mount: 'pki/' }, { needsDelta: false }, () => {
    meanwhile = config;
    return Promise.resolve();
  });

  expect(meanwhile).toMatchObject({ auto_rebuild: true, auto_rebuild_grace_period: '259199s' });
  expect(config).toEqual(own);
});
