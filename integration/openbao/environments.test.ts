import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFile, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, test } from '@jest/globals';
import { serversFinding } from '../../src/controller/cluster/external/servers.ts';
import { withLiveServer } from '../../src/kubectl/live/session.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { readState } from '../../src/openbao/state.ts';
import { type Run, runExecutor } from '../executor/program.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { testTimeout } from './access.ts';
import { Workstation } from './workstation.ts';

const machine = shared(() => Workstation.start());

/** An environment, and who saves a snapshot in it. */
interface Row {
  readonly name: string;
  /**
   * `{name}` is the address of a listener, `{token}` a new token, `{/name}` the path of a file, and `{<name}` its text.
   * VAULT_ADDR is always set, so that no program falls back to a server of this machine.
   */
  readonly env: Readonly<Record<string, string>>;
  /** Files in the home folder, which `~` names. */
  readonly home?: Readonly<Record<string, string>>;
  /** The real programs that succeed. `bao?` is for what depends on its version. */
  readonly works: 'bao vault' | 'bao' | 'vault' | 'bao?' | 'bao? vault' | '';
  /** Our exit code; 0 if left out. */
  readonly exit?: number;
  /** What we print on standard error; nothing if left out. */
  readonly prints?: RegExp;
}

const TOKEN = { VAULT_TOKEN: '{token}' };
const PLAIN = { VAULT_ADDR: '{plain}', ...TOKEN };
const TLS = { VAULT_ADDR: '{tls}', VAULT_CACERT: '{/cas/ca.crt}', ...TOKEN };
const NAMED = { ...TLS, VAULT_ADDR: '{named}' };
const MUTUAL = { ...TLS, VAULT_ADDR: '{mutual}' };
const CLIENT = { VAULT_CLIENT_CERT: '{/client.crt}', VAULT_CLIENT_KEY: '{/client.key}' };
const HELPER = { helper: '#!/bin/sh\n[ "$1" = get ] && printf %s {token}', '.vault-token': 's.stale' };
const BOTH = 'bao vault';

const ROWS: readonly Row[] = [
  { name: 'VAULT_ADDR, VAULT_CACERT, VAULT_TOKEN', env: TLS, works: BOTH },
  {
    name: 'BAO_ and VAULT_ variables that disagree',
    env: { BAO_ADDR: '{plain}', BAO_TOKEN: '{token}', VAULT_ADDR: '{broken}', VAULT_TOKEN: 's.other' },
    works: 'bao',
    prints: /VAULT_ADDR is not obeyed: BAO_ADDR has another value.*\n.*VAULT_TOKEN is not obeyed/,
  },
  {
    name: 'an empty BAO_TOKEN before VAULT_TOKEN',
    env: { ...PLAIN, BAO_TOKEN: '' },
    works: 'vault',
    exit: 2,
    prints: /VAULT_TOKEN is not obeyed: BAO_TOKEN is set, though empty[^]*no login/,
  },
  {
    name: '~/.vault-token',
    env: { VAULT_ADDR: '{plain}' },
    home: { '.vault-token': '{token}\n' },
    works: BOTH,
  },
  {
    name: 'BAO_TOKEN_PATH',
    env: { VAULT_ADDR: '{plain}', BAO_TOKEN_PATH: '~/t' },
    home: { t: '{token}' },
    works: 'bao?',
  },
  {
    name: 'a token helper in ~/.bao',
    env: { VAULT_ADDR: '{plain}' },
    home: { ...HELPER, '.bao': '# Mine\ntoken_helper = "~/helper"' },
    works: 'bao',
  },
  {
    name: 'a token helper in ~/.vault',
    env: { VAULT_ADDR: '{plain}' },
    home: { ...HELPER, '.vault': 'token_helper = "~/helper"' },
    works: 'vault',
  },
  {
    name: 'an expired ~/.vault-token',
    env: { VAULT_ADDR: '{plain}' },
    home: { '.vault-token': 's.stale' },
    works: '',
    exit: 13,
    prints: /the token is not valid\n.*The token is from .*\/\.vault-token/,
  },
  {
    name: 'a token for one use',
    env: { ...PLAIN, VAULT_TOKEN: '{token-once}' },
    works: BOTH,
    prints: /^warning: the token may not renew/,
  },
  { name: 'VAULT_CAPATH', env: { ...TLS, VAULT_CACERT: '', VAULT_CAPATH: '{/cas}' }, works: BOTH },
  {
    name: 'VAULT_CACERT_BYTES',
    env: { ...TLS, VAULT_CACERT: '', VAULT_CACERT_BYTES: '{<cas/ca.crt}' },
    works: BOTH,
  },
  { name: 'SSL_CERT_FILE', env: { ...TLS, VAULT_CACERT: '', SSL_CERT_FILE: '{/cas/ca.crt}' }, works: BOTH },
  { name: 'SSL_CERT_DIR', env: { ...TLS, VAULT_CACERT: '', SSL_CERT_DIR: '{/cas}' }, works: BOTH },
  {
    name: 'another CA',
    env: { ...TLS, VAULT_CACERT: '{/other-ca.crt}' },
    works: '',
    exit: 10,
    prints: /unknown authority/,
  },
  {
    name: 'another CA in BAO_CACERT, the right one in SSL_CERT_FILE',
    env: { VAULT_ADDR: '{tls}', ...TOKEN, BAO_CACERT: '{/other-ca.crt}', SSL_CERT_FILE: '{/cas/ca.crt}' },
    works: 'bao? vault',
    exit: 10,
    prints: /With BAO_CACERT, public CAs and those of this machine are not trusted/,
  },
  {
    name: 'a certificate for other names',
    env: NAMED,
    works: '',
    exit: 10,
    prints: /is for DNS:bao\.example\.test.*\n.*--tls-server-name/,
  },
  {
    name: 'VAULT_TLS_SERVER_NAME',
    env: { ...NAMED, VAULT_TLS_SERVER_NAME: 'bao.example.test' },
    works: BOTH,
  },
  {
    name: 'a name under *.vault-internal',
    env: { ...NAMED, VAULT_TLS_SERVER_NAME: 'vault-0.vault-internal' },
    works: BOTH,
  },
  {
    name: 'VAULT_SKIP_VERIFY',
    env: { ...NAMED, VAULT_CACERT: '', VAULT_SKIP_VERIFY: '1' },
    works: BOTH,
    prints: /^warning: VAULT_SKIP_VERIFY is set/,
  },
  { name: 'a client certificate', env: { ...MUTUAL, ...CLIENT }, works: BOTH },
  {
    name: 'a client certificate in variables',
    env: { ...MUTUAL, BAO_CLIENT_CERT_BYTES: '{<client.crt}', BAO_CLIENT_KEY_BYTES: '{<client.key}' },
    works: 'bao?',
  },
  {
    name: 'no client certificate',
    env: MUTUAL,
    works: '',
    exit: 10,
    prints: /demands a client certificate\n.*--client-cert/,
  },
  {
    name: 'a login by certificate (ours only)',
    env: { ...MUTUAL, ...CLIENT, VAULT_TOKEN: '', BAO_CERT_ROLE: 'backup' },
    works: '',
  },
  { name: "an agent's socket, no token", env: { VAULT_ADDR: '{socket}' }, works: BOTH },
  {
    name: 'VAULT_AGENT_ADDR with require_request_header, no token',
    env: { VAULT_ADDR: '{broken}', VAULT_AGENT_ADDR: '{agent}' },
    works: BOTH,
  },
  {
    name: 'no token and no agent',
    env: { VAULT_ADDR: '{plain}' },
    works: '',
    exit: 2,
    prints: /no login for OpenBao is configured/,
  },
  { name: 'an address with a path', env: { ...PLAIN, VAULT_ADDR: '{gateway}/vault/' }, works: BOTH },
  { name: 'an address with a password', env: { ...PLAIN, VAULT_ADDR: '{gateway-login}/basic' }, works: BOTH },
  {
    name: 'a gateway without keep-alive',
    env: { ...PLAIN, VAULT_ADDR: '{gateway}/closing' },
    works: BOTH,
    exit: 12,
    prints: /closed the connection on which it had reported.*\n.*keep-alive/,
  },
  {
    name: 'VAULT_HEADERS',
    env: { ...PLAIN, VAULT_ADDR: '{gateway}/key', VAULT_HEADERS: '{"X-Key": "k"}' },
    works: 'vault',
  },
  {
    name: 'VAULT_PROXY_ADDR, https',
    env: { ...TLS, VAULT_ADDR: '{tls-behind}', VAULT_PROXY_ADDR: '{proxy}' },
    works: BOTH,
  },
  {
    name: 'VAULT_HTTP_PROXY, http',
    env: { ...PLAIN, VAULT_ADDR: '{plain-behind}', VAULT_HTTP_PROXY: '{proxy}' },
    works: BOTH,
  },
  { name: 'HTTPS_PROXY for the store', env: { ...TLS, HTTPS_PROXY: '{broken}' }, works: BOTH },
  {
    name: 'VAULT_NAMESPACE',
    env: { ...PLAIN, VAULT_NAMESPACE: 'team' },
    works: '',
    prints: /^warning: VAULT_NAMESPACE is not obeyed/,
  },
  {
    name: 'VAULT_CLIENT_TIMEOUT, VAULT_MAX_RETRIES',
    env: { ...PLAIN, VAULT_CLIENT_TIMEOUT: '10m', VAULT_MAX_RETRIES: '5' },
    works: BOTH,
    prints: /^warning: VAULT_CLIENT_TIMEOUT is not obeyed.*\nwarning: VAULT_MAX_RETRIES is not obeyed/,
  },
  {
    name: 'a Vault with redact_version',
    env: { VAULT_ADDR: '{redacted}', VAULT_TOKEN: '{token-vault}' },
    works: BOTH,
  },
];

/** What a placeholder stands for. */
async function valueOf(name: string): Promise<string> {
  const { at } = machine();
  if (name.startsWith('/')) return machine().file(name);
  if (name.startsWith('<')) return readFile(machine().file(name.slice(1)), 'utf8');
  const [what = '', variant = ''] = name.split('-');
  if (what === 'token') {
    return machine().token({ num_uses: variant === 'once' ? 1 : 0 }, variant === 'vault' ? 'vault' : 'bao');
  }
  // Only the proxy knows the name bao.test.
  const host = { behind: 'bao.test', login: 'u:p@127.0.0.1' }[variant] ?? '127.0.0.1';
  return (at[what] ?? '').replace('127.0.0.1', host);
}

/** The variables of a row, with a home folder and tokens of their own. */
async function environmentOf({ env, home = {} }: Pick<Row, 'env' | 'home'>): Promise<Record<string, string>> {
  const folder = randomUUID();
  const HOME = dirname(await machine().write(join(folder, '.keep'), ''));
  const fill = async (text: string): Promise<string> => {
    const [placeholder = '', name] = /\{([\w/<.-]+)\}/.exec(text) ?? [];
    const filled = name === undefined ? text : text.replace(placeholder, await valueOf(name));
    return filled.replace('~', HOME);
  };
  for (const [name, text] of Object.entries(home)) await machine().write(join(folder, name), await fill(text));
  const variables: Record<string, string> = { HOME };
  for (const [name, text] of Object.entries(env)) variables[name] = await fill(text);
  return variables;
}

async function saves(program: ServerProgram, row: Row): Promise<boolean> {
  const env = await environmentOf(row);
  const args = ['operator', 'raft', 'snapshot', 'save', join(env.HOME ?? '', 'saved.snap')];
  return promisify(execFile)(machine().file(program), args, { env }).then(
    () => true,
    () => false,
  );
}

async function backUp(row: Pick<Row, 'env' | 'home'>): Promise<Run> {
  const env = await environmentOf(row);
  const args = ['backup', '--provider=file', `--bucket=${env.HOME ?? ''}`, '--cluster=prod'];
  return runExecutor({ args, env });
}

describe('the same environment for bao, vault and backup-executor', () => {
  test.concurrent.each(ROWS)('$name', async (row) => {
    const { name, works, exit = 0, prints = /^$/ } = row;
    const bao = await saves('bao', row);
    const vault = await saves('vault', row);
    const ours = await backUp(row);
    // This variable names a file for the verdicts, as rows of a Markdown table.
    const cells = [name, ...[bao, vault].map((saved) => (saved ? 'saves' : 'fails')), ours.exitCode];
    await appendFile(process.env.VERDICTS_FILE ?? '/dev/null', `| ${cells.join(' | ')} |\n`);
    expect({ bao, vault }).toEqual({
      bao: works.includes('?') ? expect.any(Boolean) : works.includes('bao'),
      vault: works.includes('vault'),
    });
    expect(ours.stderr).toMatch(prints);
    expect(ours).toMatchObject({ exitCode: exit, report: { ok: exit === 0 } });
  });
});

describe('logins', () => {
  const plain = { VAULT_ADDR: '{plain}' };
  const appRole = { ...plain, BAO_ROLE_ID: 'backup-role', BAO_SECRET_ID: 'backup-secret' };

  test("an agent's sink causes no warning, and a wrapped one is named", async () => {
    const run = await backUp({ env: { ...plain, BAO_TOKEN_FILE: '{/sink}' } });
    expect([run.exitCode, run.stderr]).toEqual([0, '']);
    expect(await backUp({ env: { ...plain, BAO_TOKEN_FILE: '{/wrapped-sink}' } })).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('as a wrapped or encrypted sink has it'),
    });
  });

  test('a wrapped secret ID and a mount with auth/ are refused with their fixes', async () => {
    const headers = { 'x-vault-wrap-ttl': '1h' };
    const { token = '' } = (await machine().post('auth/approle/role/backup/secret-id', {}, { headers })).wrap_info;
    expect(await backUp({ env: { ...appRole, BAO_SECRET_ID: token } })).toMatchObject({
      exitCode: 13,
      stderr: expect.stringContaining('The secret ID is wrapped'),
    });
    expect(await backUp({ env: { ...appRole, BAO_APPROLE_MOUNT: 'auth/approle' } })).toMatchObject({
      exitCode: 13,
      stderr: expect.stringContaining('without auth/'),
    });
  });

  test.each([
    ['named', undefined, 'WrongServerName'],
    ['mutual', undefined, 'ClientCertificateRefused'],
    ['mutual', ['foreign.crt', 'foreign.key'], 'ClientCertificateRefused'],
    ['mutual', ['client.crt', 'foreign.key'], 'ClientCertificateRefused'],
    ['mutual', ['role-id', 'role-id'], 'ClientCertificateRefused'],
    ['mutual', ['client.crt', 'client.key'], 'Serving'],
  ])('the operator reports the listener %s with the client certificate %j as %s', async (at, files, reason) => {
    const [ca, cert = '', key = ''] = await Promise.all(
      ['cas/ca.crt', ...(files ?? [])].map((file) => valueOf(`<${file}`)),
    );
    const node = new OpenBaoNode({ timeout: 30_000, ca, clientCertificate: files && { cert, key } }, await valueOf(at));
    const state = await readState(node, testTimeout()).finally(() => node.close());
    expect(serversFinding([state], { reachedByBackups: false })).toMatchObject({ reason });
  });

  test.each([
    ['a client certificate', { ...MUTUAL, ...CLIENT }],
    ['an agent', { VAULT_AGENT_ADDR: '{socket}' }],
  ])('the plugin connects with %s', async (_what, variables) => {
    const input = {
      env: await environmentOf({ env: variables }),
      log: () => undefined,
      signal: testTimeout(),
    };
    // With an address it needs nothing of Kubernetes.
    const found = await withLiveServer({} as never, { metadata: {}, spec: {} } as never, input, ({ node, token }) =>
      node.request('GET', 'auth/token/lookup-self', { token }),
    );
    expect(found).toMatchObject({ data: { policies: ['backup', 'default'] } });
  });

  test('a proxy that refuses the login is named, without the password', async () => {
    const proxy = (await valueOf('proxy')).replace('p%40ss', 'wrong');
    const node = new OpenBaoNode({ timeout: 30_000, proxy }, await valueOf('tls-behind'));
    await expect(node.health().finally(() => node.close())).rejects.toThrow(
      /^bao\.test:\d+: the proxy http:\/\/127\.0\.0\.1:\d+: responds with 407$/,
    );
  });

  // Last, since the quota stays.
  test('a backup keeps to a quota of three requests a second in its first attempt', async () => {
    await machine().post('sys/quotas/rate-limit/all', { rate: 3 });
    const run = await backUp({ env: appRole });
    expect([run.exitCode, run.stderr]).toEqual([0, '']);
  });
});
