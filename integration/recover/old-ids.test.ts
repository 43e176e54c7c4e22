/** What hung on the accessor of an auth method or on the ID of an issuer, which the API cannot bring back. */
import { X509Certificate } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { OracleServer } from '../reader/oracle-server.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import { serviceAccount, tokenIssuer } from '../servers/identities.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { type Issued, PkiEngine } from './pki-engine.ts';
import { backUp, ends, helpersFor } from './programs.ts';
import { backUpFor } from './sandboxed.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));

interface Login {
  readonly auth: { readonly policies: string[] };
}

describe.each<ServerProgram>(['bao', 'vault'])('on %s', (program) => {
  const server = shared(() => OracleServer.start({ program, seal: 'shamir' }));
  const { read, remove, tokenWith } = helpersFor(server);
  const write = <T = { id: string }>(path: string, body?: object) => server().write<T>(path, body);
  const putPolicy = (name: string, path: string, capability: string) =>
    write(`sys/policies/acl/${name}`, { policy: `path "${path}" { capabilities = ["${capability}"] }` });

  /** Enables an auth method, in the place of any that has the path. @returns its accessor */
  async function enableMethod(path: string, type: string): Promise<string> {
    await remove(`sys/auth/${path}`);
    await write(`sys/auth/${path}`, { type });
    return String((await read(`sys/mounts/auth/${path}`))?.['accessor']);
  }

  /** Sends each printed command that moves one alias. */
  async function moveAliases(output: string): Promise<void> {
    for (const [, path = '', fields = ''] of output.matchAll(
      new RegExp(`To keep it: ${program} write (\\S+) (.*)`, 'g'),
    ))
      await write(path, Object.fromEntries(fields.split(' ').map((field) => field.split('=') as [string, string])));
  }

  test('IDS-1: the client of a disabled entity does not get in again by --yes alone', async () => {
    const accessor = await enableMethod('machines', 'approle');
    for (const name of ['retired', 'working']) {
      await write(`auth/machines/role/${name}`, {
        role_id: `id-${name}`,
        bind_secret_id: false,
        token_bound_cidrs: '0.0.0.0/0',
      });
      const { id } = await write('identity/entity', { name, disabled: name === 'retired' });
      await write('identity/entity-alias', { name: `id-${name}`, canonical_id: id, mount_accessor: accessor });
    }
    const { executor, plugin } = await backUpFor(machine(), server(), folder());
    await enableMethod('machines', 'approle');
    const logIn = (name: string) => write('auth/machines/login', { role_id: `id-${name}` });

    const refused = await executor('recover auth/machines/ --recursive --yes');
    expect(refused).toMatchObject(
      ends(2, /no longer reach 2 entities: retired, working[^]*entity retired is disabled/),
    );
    expect(refused.output).not.toContain('id-retired');
    expect(await read('auth/machines/role/retired')).toBeUndefined();

    const token = await tokenWith('roles', { 'auth/machines/role/*': ['read', 'create'] });
    const unlisted = await plugin('auth/machines/role/retired', { token, atPrompt: () => Promise.resolve('no') });
    expect(unlisted).toMatchObject(ends(3, 'one entity has a restriction that would not hold'));
    expect(unlisted.output).not.toContain('entity retired');
    expect(await plugin('auth/machines/role/working', {})).toMatchObject(ends(0, 'no longer reach 1 entity: working'));

    await moveAliases(refused.output);
    expect(await executor('recover auth/machines/ --recursive --yes')).toMatchObject({ exit: 0 });
    await expect(logIn('retired')).rejects.toThrow('permission denied');
    await logIn('working');
  });

  test('IDS-1: a group that is denied, a templated policy and an MFA enforcement are named', async () => {
    const accessor = await enableMethod('people', 'jwt');
    const configure = () => write('auth/people/config', { jwt_validation_pubkeys: [tokenIssuer().publicKey] });
    await configure();
    await write('auth/people/role/all', {
      role_type: 'jwt',
      user_claim: 'sub',
      groups_claim: 'sub',
      bound_audiences: 'bao',
    });
    const claims = serviceAccount('shop', 'web', 'bao');
    await putPolicy('no-prod', 'secret/prod/*', 'deny');
    await putPolicy('home', `secret/{{identity.entity.aliases.${accessor}.name}}/*`, 'read');
    const { id } = await write('identity/group', { name: 'contractors', type: 'external' });
    await write('identity/group', { name: 'outsiders', policies: 'no-prod', member_group_ids: id });
    await write('identity/group-alias', { name: claims.sub, canonical_id: id, mount_accessor: accessor });
    const { method_id: method } = await write<{ method_id: string }>('identity/mfa/method/totp', { issuer: 'us' });
    const enforce = (on: string) =>
      write('identity/mfa/login-enforcement/otp', { mfa_method_ids: method, auth_method_accessors: on });
    await enforce(accessor);
    const { executor } = await backUpFor(machine(), server(), folder());
    const successor = await enableMethod('people', 'jwt');
    await configure();

    const refused = await executor('recover auth/people/ --recursive --yes');
    expect(refused).toMatchObject(ends(2, `its accessor is ${successor}, not ${accessor}`));
    for (const line of [
      'group contractors has the policy no-prod',
      'policy home has the old accessor',
      'enforcement otp',
    ])
      expect(refused.output).toContain(line);

    await moveAliases(refused.output);
    expect(await executor('recover auth/people/ --recursive --yes')).toMatchObject(ends(2, 'enforcement otp'));
    expect(await executor('recover auth/people/ --recursive --yes --allow-lost-restrictions')).toMatchObject({
      exit: 0,
    });
    const { auth } = await write<Login>('auth/people/login', { role: 'all', jwt: await tokenIssuer().sign(claims) });
    expect(auth.policies).toContain('no-prod');

    await remove('sys/policies/acl/home');
    expect(await executor('recover sys/policies/acl/home --yes')).toMatchObject(
      ends(15, new RegExp(`1 policy written[^]*does not work as before[^]*replace the accessor with ${successor}`)),
    );
  });

  /** An engine with the root `root`, a role that names it, and a certificate that it has revoked. */
  async function startCa(name: string, urls: object) {
    const engine = await PkiEngine.enable(server(), name);
    const root = await engine.root('root');
    const path = `${server().access.container.address}/v1/${name}`;
    await engine.write('config/cluster', { path, aia_path: path });
    await engine.write('config/urls', { ...urls, enable_templating: true });
    await engine.write('roles/any', { allow_any_name: true, key_type: 'ec', issuer_ref: 'root' });
    return { engine, root, revoked: await engine.issueRevoked('root') };
  }

  /** What a client gets at the address of the issuer in a certificate. */
  async function issuerFetchedFor({ certificate }: Issued): Promise<string> {
    const [, url = ''] = /CA Issuers - URI:(.*)/.exec(new X509Certificate(certificate).infoAccess ?? '') ?? [];
    return new X509Certificate(Buffer.from(await (await fetch(url)).arrayBuffer())).toString().trim();
  }

  const WITH_IDS = {
    crl_distribution_points: ['{{cluster_aia_path}}/issuer/{{issuer_id}}/crl/der'],
    issuing_certificates: ['{{cluster_aia_path}}/issuer/{{issuer_id}}/der'],
  };

  test('IDS-2: the addresses with an issuer ID in old certificates work, and so do the roles', async () => {
    const { engine, root, revoked } = await startCa('public', WITH_IDS);
    await putPolicy('signer', 'public/issuer/root/sign/*', 'update');
    const { executor } = await backUpFor(machine(), server(), folder());
    await remove('sys/mounts/public');

    const run = await executor('recover public/ --recursive --yes');

    expect(run).toMatchObject(
      ends(0, new RegExp(`so it is named ${root.issuer_id}[^]*policy signer has rules[^]* written`)),
    );
    const fresh = await engine.write('issue/any', { common_name: 'new.example', ttl: '1h' });
    expect(await engine.verifyOnline(revoked, root)).toContain('certificate revoked');
    expect(await engine.verifyOnline(fresh, root)).toContain('leaf: OK');
    expect(await issuerFetchedFor(revoked)).toBe(root.certificate);
    await executor('backup');
    // The older backup has the same issuer under its earlier name.
    expect(await executor('recover public/ --recursive --yes')).toMatchObject(
      ends(0, 'has all of this backup already'),
    );
  });

  test("IDS-2: in the backup's own engine, a later role that has the issuer's name is named", async () => {
    const { engine, root, revoked } = await startCa('own', WITH_IDS);
    const { executor } = await backUpFor(machine(), server(), folder());
    await engine.write('roles/later', { allow_any_name: true, issuer_ref: 'root' });
    await engine.request('DELETE', 'issuer/root');

    expect(await executor('recover own/ --recursive --yes')).toMatchObject(
      ends(15, 'PKI role later: no issuer is named root any more'),
    );
    expect(await engine.request('GET', 'roles/any')).toMatchObject({ issuer_ref: root.issuer_id });
    expect(await engine.verifyOnline(revoked, root)).toContain('certificate revoked');
  });

  test('IDS-2: an address that leads to a new root of the same name is no success, until the default is the old one', async () => {
    const { engine, root, revoked } = await startCa('twice', { crl_distribution_points: ['{{cluster_path}}/crl'] });
    await engine.request('DELETE', 'roles/any');
    const { executor } = await backUp(server(), folder());
    await remove('sys/mounts/twice');
    await (await PkiEngine.enable(server(), 'twice')).root('root');

    expect(await executor('recover twice/ --recursive --yes')).toMatchObject(
      ends(15, new RegExp(`twice/crl, which will not lead to it[^]*twice/config/issuers default=${root.issuer_id}`)),
    );
    await engine.write('config/issuers', { default: root.issuer_id });
    expect(await engine.verifyOnline(revoked, root)).toContain('certificate revoked');
    expect(await executor('recover twice/ --recursive --yes')).toMatchObject({ exit: 0 });
  });
});
