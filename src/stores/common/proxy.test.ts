import { describe, expect, test } from '@jest/globals';
import { connectionProblem, type Proxies, proxiesFor } from './proxy.ts';
import { StoreTransport } from './transport.ts';

const PROXY = 'http://backup:secret@proxy.corp:3128';

const follow = (proxy: string | undefined, environment: NodeJS.ProcessEnv): Proxies =>
  proxiesFor(proxy, 'target.proxy', Object.freeze(environment));

describe('proxiesFor', () => {
  test('finds no proxy in an environment without one', () => {
    expect(follow(undefined, { NO_PROXY: 'a' })).toMatchObject({ https: undefined, http: undefined });
  });

  test('prefers the given proxy to those of the environment, whatever their spelling', () => {
    expect(follow(PROXY, { https_proxy: 'http://other', HTTP_PROXY: 'http://other' })).toMatchObject({
      https: PROXY,
      http: PROXY,
    });
  });

  test('applies a name in NO_PROXY to its subdomains too, and never uses a proxy for the metadata server', () => {
    const { exceptions } = follow(undefined, { HTTPS_PROXY: PROXY, NO_PROXY: 'minio.corp, .svc,10.0.0.1' });
    expect(exceptions).toMatch(/^minio\.corp,\.minio\.corp,\.svc,10\.0\.0\.1,169\.254\.169\.254,/);
  });

  test('applies a subnet in NO_PROXY to its addresses', () => {
    const { exceptions } = follow(undefined, { HTTPS_PROXY: PROXY, NO_PROXY: '10.96.7.1/12,192.168.1.0/24' });
    expect(exceptions).toContain('10.96.0.0-10.111.255.255,');
    expect(exceptions).toContain('192.168.1.0-192.168.1.255,');
  });

  test('adds a missing scheme', () => {
    expect(follow(undefined, { HTTPS_PROXY: 'proxy:3128' })).toMatchObject({ https: 'http://proxy:3128' });
  });

  test.each(['http://backup:se/cret@proxy', 'http://backup:50%secret@proxy', 'socks5://secret@proxy'])(
    'refuses what is no HTTP proxy, and shows nothing of it: %s',
    (proxy) => {
      expect(() => follow(proxy, {})).toThrow(/^target\.proxy: is not the URL of an HTTP proxy$/);
    },
  );

  test('takes a scheme in capitals, which Node would ignore', () => {
    expect(follow('HTTP://proxy:3128', {})).toMatchObject({ https: 'http://proxy:3128' });
  });

  test('uses no proxy for the credentials of a container', () => {
    const { exceptions } = follow(undefined, { HTTP_PROXY: PROXY });
    expect(exceptions.split(',')).toEqual(expect.arrayContaining(['169.254.170.2', '169.254.170.23']));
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
  ])('NO_PROXY=%s applies to %s', async (exceptions, host) => {
    const transport = new StoreTransport(
      { proxy: 'http://proxy.invalid' },
      { credentials: {}, timeout: 1_000 },
      { NO_PROXY: exceptions },
    );
    const agent = transport.agentFor({ protocol: 'http:' });
    // Nothing is sent: the name is never resolved. A connection to a proxy would not look it up.
    const lookedUp = await new Promise((resolve) => {
      const connection = agent.createConnection({ host, port: 9000, lookup: resolve });
      connection?.on('error', resolve);
    });
    expect(lookedUp).toBe(host);
  });
});

describe('connectionProblem', () => {
  const tunnel = (message: string): Error =>
    new Error('wrapped', { cause: Object.assign(new Error(message), { code: 'ERR_PROXY_TUNNEL' }) });
  const refused = (status: string): Error =>
    tunnel(`Failed to establish tunnel to s3.test:443 via http://proxy.corp:3128/: HTTP/1.1 ${status}`);

  const lost = (code: string, message: string): Error => Object.assign(new Error(message), { code });

  test.each([
    ['the proxy http://proxy.corp:3128 responds with 403 Forbidden', refused('403 Forbidden'), false],
    ['the proxy http://proxy.corp:3128 responds with 503 Busy', refused('503 Busy'), true],
    ['the proxy does not respond', tunnel('Connection to establish proxy tunnel ended unexpectedly'), true],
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
  ])('reports: %s', (description, error, retryable) => {
    expect(connectionProblem(error, follow(undefined, { HTTPS_PROXY: PROXY }))).toMatchObject({
      description,
      retryable,
    });
  });
});
