import { describe, expect, test } from '@jest/globals';
import http from 'node:http';
import { followProxy, connectionProblem } from './proxy.ts';

const PROXY = 'http://backup:secret@proxy.corp:3128';

describe('followProxy', () => {
  const follow = (proxy: string | undefined, environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv => {
    followProxy(proxy, 'target.proxy', environment);
    return environment;
  };

  test('leaves an environment without proxies as it is', () => {
    expect(follow(undefined, { NO_PROXY: 'a' })).toEqual({ NO_PROXY: 'a' });
  });

  test('takes the given proxy in place of others, whatever their spelling', () => {
    const environment = follow(PROXY, { https_proxy: 'http://other' });
    expect(environment).toMatchObject({ https_proxy: PROXY, HTTPS_PROXY: PROXY, http_proxy: PROXY });
  });

  test('takes a name in NO_PROXY for its subdomains too, and never asks a proxy who the node is', () => {
    const { NO_PROXY = '' } = follow(undefined, {
      HTTPS_PROXY: PROXY,
      NO_PROXY: 'minio.corp, .svc,10.0.0.1',
    });
    expect(NO_PROXY).toMatch(/^minio\.corp,\.minio\.corp,\.svc,10\.0\.0\.1,169\.254\.169\.254,/);
  });

  test('takes a subnet in NO_PROXY for its addresses', () => {
    const { NO_PROXY } = follow(undefined, { HTTPS_PROXY: PROXY, NO_PROXY: '10.96.7.1/12,192.168.1.0/24' });
    expect(NO_PROXY).toContain('10.96.0.0-10.111.255.255,');
    expect(NO_PROXY).toContain('192.168.1.0-192.168.1.255,');
  });

  test('adds what many leave out, and shows nothing of what is no address', () => {
    expect(follow(undefined, { HTTPS_PROXY: 'proxy:3128' })).toMatchObject({
      HTTPS_PROXY: 'http://proxy:3128',
    });
  });

  test.each(['http://backup:se/cret@proxy', 'http://backup:50%secret@proxy', 'socks5://secret@proxy'])(
    'refuses what is no HTTP proxy, and shows nothing of it: %s',
    (proxy) => {
      expect(() => follow(proxy, {})).toThrow(/^target\.proxy: is not the URL of an HTTP proxy$/);
    },
  );

  test('takes a scheme in capitals, which Node would pass over', () => {
    expect(follow('HTTP://proxy:3128', {})).toMatchObject({ HTTPS_PROXY: 'http://proxy:3128' });
  });

  test('asks no proxy for the credentials of a container, though Node follows proxies everywhere', () => {
    const { globalAgent } = http;
    http.globalAgent = new http.Agent({ proxyEnv: { HTTP_PROXY: PROXY } });
    try {
      const { NO_PROXY = '' } = follow(undefined, { HTTP_PROXY: PROXY });
      expect(NO_PROXY.split(',')).toEqual(expect.arrayContaining(['169.254.170.2', '169.254.170.23']));
      expect(http.globalAgent).not.toHaveProperty(['options', 'proxyEnv']);
    } finally {
      http.globalAgent = globalAgent;
    }
  });

  test.each([
    ['minio', 'minio.minio'],
    ['.minio', 'minio.minio'],
    ['*.minio', 'minio.minio'],
    ['minio.minio:9000', 'minio.minio'],
    ['localhost .svc', 'minio.minio.svc'],
    ['svc.cluster.local', 'minio.minio.svc.cluster.local'],
    ['3rd.example.com', 's3.3rd.example.com'],
    ['*', 'minio.minio'],
  ])('NO_PROXY=%s holds for %s', async (exceptions, host) => {
    const environment = follow('http://proxy.invalid', { NO_PROXY: exceptions });
    const agent = new http.Agent({ proxyEnv: environment });
    // Nothing is sent: the name is never resolved. On the way to a proxy, nobody asks for it.
    const asked = await new Promise((resolve) => {
      const connection = agent.createConnection({ host, port: 9000, lookup: resolve });
      connection?.on('error', resolve);
    });
    expect(asked).toBe(host);
  });
});

describe('connectionTrouble', () => {
  const tunnel = (message: string): Error =>
    new Error('wrapped', { cause: Object.assign(new Error(message), { code: 'ERR_PROXY_TUNNEL' }) });
  const refused = (status: string): Error =>
    tunnel(`Failed to establish tunnel to s3.test:443 via http://proxy.corp:3128/: HTTP/1.1 ${status}`);

  const lost = (code: string, message: string): Error => Object.assign(new Error(message), { code });

  test.each([
    ['the proxy http://proxy.corp:3128 answers 403 Forbidden', refused('403 Forbidden'), false],
    ['the proxy http://proxy.corp:3128 answers 503 Busy', refused('503 Busy'), true],
    ['the proxy does not answer', tunnel('Connection to establish proxy tunnel ended unexpectedly'), true],
    [
      'the proxy http://proxy.corp:3128: connection refused',
      lost('ECONNREFUSED', 'connect ECONNREFUSED 10.0.0.9:3128'),
      true,
    ],
    [
      'the proxy http://proxy.corp:3128: the host name does not resolve',
      lost('ENOTFOUND', 'getaddrinfo ENOTFOUND proxy.corp'),
      false,
    ],
    ['the host name does not resolve', lost('ENOTFOUND', 'getaddrinfo ENOTFOUND s3.test'), false],
  ])('says: %s', (description, error, mayPass) => {
    expect(connectionProblem(error, { HTTPS_PROXY: PROXY })).toMatchObject({ description, mayPass });
  });
});
