import type { RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { checkUrls } from '../../src/executor/cli/notify/check-urls.ts';
import { notify } from '../../src/executor/cli/notify/notify.ts';
import { LocalServer } from '../servers/local-server.ts';

const TOKEN = 'hunter22';
const report = { version: 1, command: 'backup', ok: true } as const;
const run = { report, settings: { cluster: 'bao' }, scheduled: true, took: 1 };

/** Reports a success to a URL, and gives the line for the log. */
async function reportTo(url: string, env = {}, timeout = 10_000): Promise<string> {
  const lines = await notify(
    'backup',
    { ...run, env: { BACKUP_SUCCESS_URL: url, ...env } },
    { timeout, firstDelay: 1 },
  );
  const line = lines.join('\n');
  expect(line).not.toContain(TOKEN);
  return line;
}

const status =
  (code: number): RequestListener =>
  (request, response) =>
    void response.writeHead(code, { location: '/elsewhere' }).end(request.url);

test('the request is a POST with JSON, and a user in the URL logs in', async () => {
  const received: object[] = [];
  await using server = await LocalServer.start((request, response) => {
    const { method, url, headers } = request;
    void text(request).then((body) => {
      received.push({ method, url, headers, body: JSON.parse(body) as unknown });
      response.end('OK');
    });
  });
  const url = `${server.address.replace('//', '//me:pw@')}/${TOKEN}?a=b\n`;
  expect(await reportTo(url)).toBe('reported the success to BACKUP_SUCCESS_URL');
  expect(received).toMatchObject([
    {
      method: 'POST',
      url: `/${TOKEN}?a=b`,
      // Django ignores a body without its length.
      headers: {
        'content-type': 'application/json',
        'content-length': expect.any(String),
        authorization: `Basic ${btoa('me:pw')}`,
      },
      body: { text: 'OpenBao backup of default/bao succeeded', status: 'success', cluster: 'bao' },
    },
  ]);
});

test.each<[string, RequestListener, number, RegExp]>([
  ['responds with 500', status(500), 3, /^warning: the success was not reported .* responded with 500/],
  ['responds with 404', status(404), 1, /^warning: .* responded with 404\. Check the URL/],
  ['redirects', status(307), 1, /^warning: .* a redirect \(307\)\. Give the final URL/],
  ['closes the connection', ({ socket }) => void socket.destroy(), 3, /^warning: .* connection reset/],
  [
    'is unknown to healthchecks',
    (_request, response) => void response.end('OK (not found)'),
    1,
    /^warning: .* ignored it: not found/,
  ],
  ['never ends its response', (_request, response) => void response.write('O'), 1, /^reported/],
])('NOT-2: a URL that %s', async (_what, respond, attempts, line) => {
  const paths: unknown[] = [];
  await using server = await LocalServer.start((request, response) => {
    paths.push(request.url);
    respond(request, response);
  });
  expect(await reportTo(`${server.address}/${TOKEN}`)).toMatch(line);
  expect(paths).toEqual(Array(attempts).fill(`/${TOKEN}`));
});

test('NOT-2: a URL that hangs is given up', async () => {
  await using server = await LocalServer.start(() => undefined);
  expect(await reportTo(`${server.address}/${TOKEN}`, {}, 100)).toMatch(/^warning: .* no response in /);
});

test('a retry delivers it', async () => {
  const codes = [503, 429, 200];
  await using server = await LocalServer.start((request, response) => status(codes.shift() ?? 500)(request, response));
  expect(await reportTo(server.address)).toMatch(/^reported/);
});

test('a certificate of an unknown CA gets no request', async () => {
  let requests = 0;
  await using server = await LocalServer.start(() => (requests += 1), { tls: true });
  expect(await reportTo(`${server.address}/${TOKEN}`)).toMatch(/unknown authority.*NODE_EXTRA_CA_CERTS/);
  expect(requests).toBe(0);
});

test('the proxy of the environment is used', async () => {
  const urls: unknown[] = [];
  await using server = await LocalServer.start(status(500));
  await using proxy = await LocalServer.start(({ url }, response) => void response.end(String(urls.push(url))));
  expect(await reportTo(`${server.address}/a`, { HTTP_PROXY: proxy.address })).toMatch(/^reported/);
  expect(urls).toEqual([`${server.address}/a`]);
});

test.each([`localhost/${TOKEN}`, `file:///${TOKEN}`, `http://localhost:99999/${TOKEN}`])(
  '%s is not a URL to call',
  async (url) => {
    expect(await reportTo(url)).toMatch(/^warning: .* not a valid URL/);
  },
);

test('a Job whose Secret has no URL warns', async () => {
  expect(await reportTo('', { BACKUP_CRON_JOB: 'bao-backup' })).toMatch(/^warning: .* notifySecretRef does not exist/);
});

test('a good run warns of a URL for failures that is none, and a failure at the URL for success is not called reported', async () => {
  await using server = await LocalServer.start(status(200));
  const url = `${server.address}/${TOKEN}`;
  expect(await reportTo(url, { BACKUP_FAILURE_URL: TOKEN })).toMatch(
    /^reported.*\nwarning: BACKUP_FAILURE_URL is never called/,
  );
  const failed = { ...report, failure: { code: 'store-failed', exitCode: 27, message: 'down' } };
  const env = { BACKUP_SUCCESS_URL: url, BACKUP_FAILURE_URL: url };
  expect(String(await notify('backup', { ...run, report: failed, env }))).toMatch(
    /^warning: .* records a failure as a success/,
  );
});

test('check finds a wrong URL, and sends a test failure only when it is asked to', async () => {
  const bodies: unknown[] = [];
  await using server = await LocalServer.start((request, response) => {
    void text(request).then((body) => response.end(String(bodies.push(JSON.parse(body)))));
  });
  const env = { BACKUP_FAILURE_URL: `${server.address}/a`, COPY_SUCCESS_URL: 'nowhere' };
  const wrong = { check: 'url', ok: false, optional: false };
  expect(await checkUrls({ ...run, env }, false)).toMatchObject([wrong]);
  expect(await checkUrls({ ...run, env }, true)).toMatchObject([wrong, { check: 'test', ok: true }]);
  expect(bodies).toMatchObject([{ status: 'failure', code: 'test', cluster: 'bao' }]);
  expect(await checkUrls({ ...run, env: {} }, true)).toMatchObject([{ check: 'test', ok: false }]);
});
