import { describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../emulators/versions.ts';
import { type MountCategory, needsPlugin } from '../../src/api/mount-types.ts';
import { ArchiveVerifier } from '../../src/archive/archive.ts';
import { type EngineCounts, listedIds } from '../../src/archive/engine-list.ts';
import { describeArchive } from '../../src/archive/manifest.ts';
import { transitSealAt } from '../sandbox/executor-container.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { jsonOf } from '../servers/openbao-client.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';

type Write = readonly [path: string, body: object];

/** The counts of a manifest for the present state of a server. */
interface Counts {
  /** All entries, also those that expire. */
  readonly stored: number;
  readonly lasting: { readonly entries: number; readonly mounts: number };
  /** By their paths. */
  readonly engines: Readonly<Record<string, EngineCounts | undefined>>;
}

async function countsOf(server: OpenBaoServer): Promise<Counts> {
  const verifier = new ArchiveVerifier();
  await verifier.write((await server.request('GET', 'sys/storage/raft/snapshot')).body);
  const archive = await verifier.end();
  const { contents } = describeArchive(archive, 'any');
  if (contents === undefined) throw new Error('the snapshot has no counts');
  const listed = listedIds(contents).engines;
  const mounts = Object.entries((await server.read('sys/mounts')) as Record<string, { uuid: string }>);
  return {
    stored: archive.contents?.entries ?? 0,
    lasting: { entries: contents.entries, mounts: contents.engines },
    engines: Object.fromEntries(mounts.map(([path, { uuid }]) => [path.slice(0, -1), listed.get(uuid.slice(0, 8))])),
  };
}

async function writeAll(server: OpenBaoServer, writes: readonly Write[]): Promise<void> {
  for (const [path, body] of writes) await server.write(path, body);
}

/** Writes, and returns the `data` of the response. */
async function create(server: OpenBaoServer, path: string, body: object): Promise<Record<string, string>> {
  return (jsonOf(await server.request('POST', path, body), path) as { data: Record<string, string> }).data;
}

const mount = (path: string, type = path): Write => [`sys/mounts/${path}`, { type }];
const OTP_ROLE = { key_type: 'otp', default_user: 'user', cidr_list: '127.0.0.0/8' };
const TYPES = ['database', 'kubernetes', 'kv', 'kv-v2', 'ldap', 'pki', 'rabbitmq', 'ssh', 'totp', 'transit'];

const openbao = shared(() => OpenBaoServer.start());
const keeper = shared(() => OpenBaoServer.start());
const vault = shared(async () =>
  OpenBaoServer.start({ program: 'vault', config: { seal: await transitSealAt(keeper()) } }),
);

describe.each([
  ['OpenBao', openbao],
  ['Vault', vault],
])('on %s', (_product, server) => {
  /** The types that this server includes. */
  const included = (category: MountCategory, types: readonly string[]): string[] =>
    types.filter((type) => server === vault || !needsPlugin(VERSIONS.openbao, category, type));
  const withLdap = (category: MountCategory, write: Write): Write[] => included(category, ['ldap']).map(() => write);

  test('HISTORY-1: engines and auth methods that were only enabled count 0', async () => {
    const before = await countsOf(server());
    // The set-up of the tests has two policies and two roles. The rest is the entity of the login.
    expect(before.lasting).toEqual({ entries: 4 + (before.engines.identity?.entries ?? 0), mounts: 1 });
    await writeAll(server(), [
      ...included('secret', TYPES).map((type) => mount(`empty-${type}`, type)),
      ...included('auth', ['approle', 'cert', 'kubernetes', 'ldap', 'userpass']).map((type): Write => [
        `sys/auth/empty-${type}`,
        { type },
      ]),
    ]);
    await until('KV 2 is ready', async () => (await server().request('GET', 'empty-kv-v2/data/none')).status === 404);
    await server().read('empty-transit/wrapping_key');
    await server().read('empty-pki/crl/rotate');

    const after = await countsOf(server());
    expect(after.stored).toBeGreaterThan(before.stored);
    expect(after.lasting).toEqual(before.lasting);
    expect(after.engines).toMatchObject({
      'empty-kv-v2': { kind: 'kv2', entries: 0 },
      'empty-pki': undefined,
      'empty-transit': undefined,
    });
  });

  test('filled engines have their kind where the keys show it, and count their data', async () => {
    await writeAll(server(), [
      ...included('secret', TYPES).map((type) => mount(type)),
      ...['roles/a', 'config/a', 'otp/a', 'policy/a', 'certs/a'].map((name): Write => [`kv/${name}`, { name }]),
      ...['a', 'b', 'c'].map((name): Write => [`transit/keys/${name}`, {}]),
      ['transit/keys/a/rotate', {}],
      ['transit/config/keys', { disable_upsert: true }],
      ['pki/root/generate/internal', { common_name: 'root', key_type: 'ec' }],
      ['pki/roles/a', { allow_any_name: true }],
      ['ssh/config/ca', { key_type: 'ssh-ed25519' }],
      ['ssh/roles/a', { key_type: 'ca', allow_user_certificates: true }],
      ['totp/keys/a', { generate: true, issuer: 'test', account_name: 'a' }],
      ['database/roles/a', { db_name: 'a' }],
      ['rabbitmq/roles/a', { tags: 'management' }],
      ['kubernetes/roles/a', { allowed_kubernetes_namespaces: '*', service_account_name: 'a' }],
      ...withLdap('secret', [
        'ldap/role/a',
        { creation_ldif: 'dn: cn=a\nobjectClass: top', deletion_ldif: 'dn: cn=a\nchangetype: delete' },
      ]),
    ]);
    await until('KV 2 is ready', () => create(server(), 'kv-v2/data/a', { data: { version: 1 } }));
    await server().write('kv-v2/data/a', { data: { version: 2 } });

    const { engines } = await countsOf(server());
    const plain = (entries: number): EngineCounts => ({ entries, secrets: 0, versions: 0, keys: 0 });
    const withKeys = (entries: number, keys: number) => ({ ...plain(entries), keys, keyDigests: expect.any(String) });
    expect(engines).toEqual(
      expect.objectContaining({
        'kv-v2': { kind: 'kv2', entries: 7, secrets: 1, versions: 2, keys: 0 },
        transit: { kind: 'transit', ...withKeys(3, 3) },
        pki: { kind: 'pki', ...withKeys(6, 1) },
        ssh: { kind: 'ssh', ...withKeys(server === vault ? 3 : 4, 1) },
        identity: { kind: 'identity', ...plain(4), identities: expect.anything() },
        kv: plain(5),
        ...Object.fromEntries(
          included('secret', ['database', 'kubernetes', 'ldap', 'rabbitmq', 'totp']).map((path) => [path, plain(1)]),
        ),
      }),
    );
  });

  test('roles, users and policies count, each once', async () => {
    const before = await countsOf(server());
    await writeAll(server(), [
      ...included('auth', ['approle', 'ldap', 'userpass']).map((type): Write => [`sys/auth/own-${type}`, { type }]),
      ['auth/own-approle/role/a', {}],
      ...withLdap('auth', ['auth/own-ldap/groups/a', { policies: 'a' }]),
      ['auth/own-userpass/users/a', { password: 'a' }],
      ['auth/token/roles/a', {}],
      ['sys/policies/acl/a', { policy: 'path "a" { capabilities = ["read"] }' }],
    ]);
    expect((await countsOf(server())).lasting).toEqual({
      ...before.lasting,
      entries: before.lasting.entries + 4 + included('auth', ['ldap']).length,
    });
  });

  test('HISTORY-1: secret IDs that expire and one-time passwords that are used change no lasting count', async () => {
    await writeAll(server(), [
      mount('otp', 'ssh'),
      ['otp/roles/a', OTP_ROLE],
      ['sys/auth/approle', { type: 'approle' }],
      ['auth/approle/role/a', { secret_id_ttl: '5s' }],
    ]);
    const passwords = [];
    for (let at = 0; at < 6; at += 1) passwords.push((await create(server(), 'otp/creds/a', { ip: '127.0.0.1' })).key);
    for (let at = 0; at < 10; at += 1) await server().write('auth/approle/role/a/secret-id', {});
    const { stored, ...before } = await countsOf(server());
    expect(before.engines.otp?.kind).toBe('ssh');

    await writeAll(
      server(),
      passwords.map((otp) => ['otp/verify', { otp }]),
    );
    await until('the secret IDs have expired', async () => {
      await server().write('auth/approle/tidy/secret-id', {});
      return (await server().request('GET', 'auth/approle/role/a/secret-id?list=true')).status === 404;
    });
    const { stored: left, ...after } = await countsOf(server());
    expect(left).toBeLessThan(stored - passwords.length);
    expect(after).toEqual(before);
  });

  test('HISTORY-1: a tidy of certificates and issuers, and a rotation of OIDC keys, change no lasting count', async () => {
    await writeAll(server(), [
      mount('tidied', 'pki'),
      ['tidied/roles/a', { allow_any_name: true, key_type: 'ec' }],
      ['identity/oidc/key/a', { algorithm: 'ES256' }],
      ['tidied/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '1h' }],
    ]);
    const brief = await create(server(), 'tidied/root/generate/internal', {
      common_name: 'brief',
      key_type: 'ec',
      ttl: '5s',
    });
    const { serial_number } = await create(server(), 'tidied/issue/a', { common_name: 'a', ttl: '5s' });
    await server().write('tidied/revoke', { serial_number });
    const before = await countsOf(server());

    await server().write('identity/oidc/key/a/rotate', {});
    const tidy = {
      tidy_cert_store: true,
      tidy_revoked_certs: true,
      tidy_expired_issuers: true,
      safety_buffer: '1s',
      issuer_safety_buffer: '1s',
    };
    await until('the issuer and the certificate are removed', async () => {
      await server().write('tidied/tidy', tidy);
      const { keys } = (await server().read('tidied/issuers?list=true')) as { keys: string[] };
      return (
        !keys.includes(brief.issuer_id ?? '') &&
        (await server().request('GET', `tidied/cert/${serial_number}`)).status === 404
      );
    });
    expect(await countsOf(server())).toMatchObject({
      lasting: before.lasting,
      engines: { ...before.engines, tidied: { ...before.engines.tidied, keys: 2 } },
    });
  });

  test('HISTORY-1: entities and groups are counted, and their empty buckets are not', async () => {
    const count = async () => (await countsOf(server())).engines.identity?.identities?.count ?? 0;
    const paths = Array.from({ length: 50 }, (_, at) => `identity/${at < 40 ? 'entity' : 'group'}/name/${at}`);
    const before = await count();
    await writeAll(
      server(),
      paths.map((path) => [path, {}]),
    );
    expect(Math.abs((await count()) - before - 50)).toBeLessThan(12);
    for (const path of paths) await server().request('DELETE', path);
    expect(await count()).toBe(before);
  });
});

test('HISTORY-1: a namespace counts 0 until it has user data', async () => {
  const before = await countsOf(openbao());
  await openbao().write('sys/namespaces/team', {});
  await openbao().write('team/sys/mounts/apps', { type: 'kv' });
  const empty = await countsOf(openbao());
  expect(empty.stored).toBeGreaterThan(before.stored);
  expect(empty.lasting).toEqual(before.lasting);

  await openbao().write('team/apps/a', { value: 'a' });
  await openbao().write('team/sys/policies/acl/a', { policy: 'path "a" { capabilities = ["read"] }' });
  expect((await countsOf(openbao())).lasting).toEqual({
    entries: before.lasting.entries + 2,
    mounts: before.lasting.mounts + 1,
  });
});
