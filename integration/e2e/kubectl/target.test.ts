import { readdir } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { forAll, oracleTimeout, type Random } from '../../../src/base/testing/oracle.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { PluginFixture, type Received, type Running } from './fixture.ts';

const fixture = shared(() => PluginFixture.start());
const takeReceived = (): Received[] => fixture().received.splice(0);
beforeEach(() => void takeReceived());

const CA = { 'certificate-authority': 'ca.crt' };
const CREDENTIAL = { apiVersion: 'client.authentication.k8s.io/v1', kind: 'ExecCredential' };

/** A user whose credential plugin is a script beside the kubeconfig. */
async function execUser(name: string, script = ''): Promise<object> {
  const credential = JSON.stringify({ ...CREDENTIAL, status: { token: `of-${name}` } });
  await fixture().write(name, `#!/bin/sh\n${script}\necho '${credential}'\n`);
  return { exec: { apiVersion: CREDENTIAL.apiVersion, command: `./${name}`, interactiveMode: 'Never' } };
}

/** A kubeconfig as kubeadm writes it: every cluster has the same user name. */
function kubeconfig(name: 'staging' | 'prod', user: object = { token: name }, cluster = {}): Promise<string> {
  return fixture().write(name, {
    'current-context': name,
    contexts: [{ name, context: { cluster: name, user: 'admin' } }],
    clusters: [{ name, cluster: { server: fixture().addresses[name], ...CA, ...cluster } }],
    users: [{ name: 'admin', user }],
  });
}

const plugin = (KUBECONFIG: string, ...args: string[]): Running => fixture().run('plugin', args, { KUBECONFIG });
const leftovers = (): Promise<string[]> => readdir(join(fixture().folder, 'tmp'));

function signalGroup({ child: { pid } }: Running, signal: NodeJS.Signals): void {
  if (pid === undefined) throw new Error('the plugin has not started');
  process.kill(-pid, signal);
}

function randomKubeconfig(random: Random, file: number, login: object): object {
  const { addresses, proxy } = fixture();
  const secure = (): string => random.pick([addresses.staging, addresses.prod]);
  const cluster = (): object =>
    random.pick([
      { server: secure(), ...CA },
      { server: `${secure()}/k8s/clusters/c-${file}`, ...CA, 'tls-server-name': 'api.test' },
      { server: secure(), 'insecure-skip-tls-verify': true },
      { server: secure().replace('127.0.0.1', 'api.test'), ...CA, 'proxy-url': proxy.address() },
      { server: secure().replace('127.0.0.1', 'api.test'), ...CA },
      { server: addresses.plain },
      { server: addresses.plain.replace('http://', '') },
    ]);
  const user = (name: string): object => ({
    ...random.pick([{ token: `${name}-${file}` }, { tokenFile: 'token' }, login]),
    ...(random.chance(0.3) && { as: `${name}-as`, 'as-groups': ['one', 'two'], 'as-uid': '7' }),
  });
  const name = (): string => random.pick(['a', 'b']);
  const names = (): string[] => random.pick([['a', 'b'], ['a', 'b'], ['b', 'a'], ['a']]);
  const namespace = (): string => random.pick(['', `team-${file}`, 'default']);
  return {
    'current-context': random.pick(['a', 'a', 'b', 'b', '']),
    contexts: names().map((one) => ({
      name: one,
      context: { cluster: name(), user: name(), namespace: namespace() },
    })),
    clusters: names().map((one) => ({ name: one, cluster: cluster() })),
    users: names().map((one) => ({ name: one, user: user(one) })),
  };
}

function randomFlags(random: Random, files: readonly string[]): string[] {
  const { addresses, folder } = fixture();
  return random
    .list(0, 3, () =>
      random.pick([
        ['--context', random.pick(['a', 'b', ''])],
        [`--cluster=${random.pick(['a', 'b'])}`],
        [`--user=${random.pick(['a', 'b'])}`],
        random.pick([['-n', 'other'], ['-n=other'], ['-nother'], ['--namespace=']]),
        [`--kubeconfig=${random.pick(files)}`],
        ['--as=jane', '--as-group=x,y', '--as-group', 'z', '--as-uid=1'],
        ['--token', 'from-flag'],
        ['-s', addresses.prod, `--certificate-authority=${join(folder, 'ca.crt')}`, '--token=t'],
        [`--tls-server-name=${random.pick(['localhost', 'wrong.test'])}`],
        [random.pick(['--insecure-skip-tls-verify', '--insecure-skip-tls-verify=false'])],
        [`--request-timeout=${random.pick(['0', '60', '1m'])}`],
      ]),
    )
    .flat();
}

/** The distinct servers, identities and namespaces of the requests since the last call. */
function destinations(): unknown[] {
  const all = takeReceived().flatMap(({ server, host, path, identity }) => {
    const [, prefix, namespace] = /^(.*?)\/apis?\/.*namespaces\/([^/]+)\//.exec(path) ?? [];
    return namespace === undefined ? [] : [JSON.stringify({ server, host, prefix, namespace, identity })];
  });
  return [...new Set(all)];
}

test(
  'the plugin and its kubectl children reach the server, identity and namespace of kubectl',
  async () => {
    const login = await execUser('login.sh');
    await fixture().write('token', 'from-a-file');
    const unusable = [await fixture().write('empty', ''), join(fixture().folder, 'missing')];
    let reached = 0;
    const cases = await forAll(14, async (random) => {
      const files = await Promise.all(
        random.list(1, 3, (file) => fixture().write(`config-${file}`, randomKubeconfig(random, file, login))),
      );
      const extra = (): string[] => random.list(0, 1, () => random.pick([...unusable, ...files]));
      const KUBECONFIG = [...extra(), ...files, ...extra()].join(':');
      const env = { KUBECONFIG, HTTPS_PROXY: fixture().proxy.address() };
      const flags = randomFlags(random, [...files, ...unusable]);

      const real = await fixture().run('kubectl', ['get', 'pods', ...flags], env).ended;
      const expected = { flags, works: real.code === 0, destinations: destinations() };
      const ours = await fixture().run('plugin', ['logs', '--from=members', ...flags], env).ended;
      const hasChild = fixture().received.some(({ path }) => path.endsWith('/pods'));
      expect({ flags, works: ours.code === 0 && hasChild, destinations: destinations(), ours }).toEqual({
        ...expected,
        ours: { code: expect.any(Number), stderr: expect.not.stringContaining('(internal)') },
      });
      reached += Number(expected.works);
    });
    expect(reached).toBeGreaterThan(cases / 3);
    expect(await leftovers()).toEqual([]);
  },
  oracleTimeout(),
);

test('with two kubeconfigs, restore names and changes the cluster of the first one', async () => {
  const files = `${await kubeconfig('staging')}:${await kubeconfig('prod')}`;
  const { code, stderr } = await plugin(files, 'restore', '--backup=named.snap', '--yes').ended;
  const [first] = stderr.split('\n');
  expect([code, first]).toEqual([0, `Context staging, server ${fixture().addresses.staging}, namespace default`]);
  expect(takeReceived().filter(({ method, server }) => method === 'POST' || server !== 'staging')).toMatchObject([
    { server: 'staging', method: 'POST', identity: { authorization: ['Bearer staging'] } },
  ]);
});

test('printed commands are quoted and have no token', async () => {
  const { stderr } = await plugin(await kubeconfig('prod'), 'backup', '--token=planted', '--as=a b').ended;
  expect(stderr).toContain("--follow --token=REDACTED --as='a b'\n");
  expect(stderr).not.toContain('planted');
});

test('a hangup deletes the Job, in the same cluster even if the current context has changed', async () => {
  const files = [await kubeconfig('staging'), await kubeconfig('prod')];
  const current = await fixture().write('current', { 'current-context': 'staging' });
  const running = plugin([current, ...files].join(':'), 'doctor');
  await until('it waits for its Job', () => running.stderr().includes(': starts'));
  await fixture().write('current', { 'current-context': 'prod' });
  // As a closing terminal does it: kubectl gets the signal too.
  signalGroup(running, 'SIGHUP');
  expect(await running.ended).toEqual({ code: 3, stderr: expect.stringContaining('SIGHUP') });
  expect(takeReceived().filter(({ method, server }) => method === 'DELETE' || server === 'prod')).toMatchObject([
    { server: 'staging', method: 'DELETE', path: expect.stringContaining('/jobs/') },
  ]);
  expect(await leftovers()).toEqual([]);
});

test('the prompt of a credential plugin is visible, and SIGTERM ends the wait', async () => {
  const user = await execUser('prompt.sh', 'printf "Enter code ABCD: " >&2; /bin/sleep 60');
  const running = plugin(await kubeconfig('prod', user), 'status');
  await until('the code is shown', () => running.stderr().includes('Enter code ABCD: '));
  running.child.kill('SIGTERM');
  const ended = await running.ended;
  // The script outlives kubectl.
  signalGroup(running, 'SIGKILL');
  expect(ended).toEqual({ code: 3, stderr: expect.stringContaining('SIGTERM') });
});

test('after SIGKILL no proxy with the credentials remains', async () => {
  const running = plugin(await kubeconfig('prod'), 'status', '--namespace=silent');
  await until('it waits for the server', () => fixture().received.length > 0);
  const [folder = ''] = await leftovers();
  const socket = connect(join(fixture().folder, 'tmp', folder, 'api')).resume();
  socket.on('error', () => undefined);
  await until('the socket is connected', () => socket.readyState === 'open');
  running.child.kill('SIGKILL');
  await until('the proxy has ended', () => socket.destroyed);
  await until('its folder is gone', async () => (await leftovers()).length === 0);
  expect((await running.ended).code).toBeNull();
});

test.each([
  ['a silent server', ['-n', 'silent', '--request-timeout=200ms'], 50, 'no data for 0.2 s'],
  ['a wrong certificate', ['--tls-server-name=wrong.test'], 50, 'not wrong.test'],
  ['a missing certificate', ['--certificate-authority=nowhere.crt'], 2, 'nowhere.crt'],
  ['a missing kubeconfig', ['--kubeconfig=nowhere'], 2, 'the file nowhere does not exist'],
  ['an unknown context', ['--context=west'], 2, 'there is no context west (config). It has prod.'],
  ['an invalid timeout', ['--request-timeout=soon'], 2, '--request-timeout: "soon"'],
])('%s is reported once, with its cause', async (_what, flags, code, cause) => {
  const ended = await plugin(await kubeconfig('prod'), 'status', ...flags).ended;
  expect(ended).toEqual({ code, stderr: expect.stringContaining(cause) });
  expect(ended.stderr).toMatch(/^error: .*\n$/);
});

test('reports that kubectl is missing', async () => {
  const ended = await fixture().run('plugin', ['status'], { PATH: fixture().folder }).ended;
  expect(ended).toEqual({ code: 2, stderr: expect.stringContaining('kubectl is not on the PATH') });
});
