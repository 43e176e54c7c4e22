/** Nothing comes back weaker than the backup has it, and nothing that is live gets weaker. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { manifestKey } from '../../src/archive/keys.ts';
import { Failure } from '../../src/base/failure.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { type Issued, PkiEngine } from './pki-engine.ts';
import { backUp, ends, helpersFor } from './programs.ts';
import { backUpFor } from './sandboxed.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
const servers = {
  bao: shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' })),
  vault: shared(() => OracleServer.start({ program: 'vault', seal: 'shamir' })),
};

describe.each<ServerProgram>(['bao', 'vault'])('on %s', (program) => {
  const server = servers[program];
  const { enable, read, remove, tokenWith } = helpersFor(server);
  const tuningOf = async (mount: string) => (await read(`sys/mounts/${mount}/tune`)) ?? {};

  /** A root and an intermediate, which is revoked and deleted after the backup. */
  async function loseRevokedIntermediate(name: string) {
    const engine = await PkiEngine.enable(server(), name);
    const root = await engine.root('root');
    const inter = await engine.intermediate('inter', 'internal');
    const programs = await backUp(server(), folder());
    await engine.write('issuer/inter/revoke');
    await engine.request('DELETE', 'issuer/inter');
    const expectStillRevoked = async (): Promise<void> => {
      expect(await engine.verify(inter, [root], ['root'])).toContain('certificate revoked');
      await engine.write('roles/any', { allow_any_name: true, key_type: 'ec' });
      await expect(engine.issue('inter')).rejects.toThrow('issuing-certificates');
    };
    return { ...programs, expectStillRevoked };
  }

  test('WEAKER-2: an intermediate that was revoked and deleted after the backup stays on the CRL', async () => {
    const { executor, expectStillRevoked } = await loseRevokedIntermediate('revoked');

    expect(await executor('recover revoked/ --recursive --yes')).toMatchObject(ends(0, 'so it comes back revoked'));
    await expectStillRevoked();
  });

  test('WEAKER-2: a run that fails between its import and its revocation says so, and the next one revokes it', async () => {
    const { plugin, expectStillRevoked } = await loseRevokedIntermediate('cut');
    const beforeRequest = (_method: string, path: string): void => {
      if (path.endsWith('/revoke')) throw new Failure('server-forbidden', 'permission denied');
    };

    expect(await plugin('cut/', { recursive: true, beforeRequest })).toMatchObject(ends(15, 'no CRL has the revoked'));
    expect(await plugin('cut/', { recursive: true })).toMatchObject(ends(0, '1 issuer partly there'));
    await expectStillRevoked();
  });

  test('WEAKER-2: a CA does not get its key while one of its revocations is not back', async () => {
    const engine = await PkiEngine.enable(server(), 'unrevoked');
    await engine.fillSimply(1);
    await engine.request('DELETE', 'roles/any');
    const { plugin } = await backUp(server(), folder());
    await remove('sys/mounts/unrevoked');
    const beforeRequest = (_method: string, path: string): void => {
      if (path.endsWith('/revoke')) throw new Failure('server-failed', 'refused');
    };

    expect(await plugin('unrevoked/', { recursive: true, beforeRequest })).toMatchObject(
      ends(15, '1 issuer key not written'),
    );
    expect(await engine.list('keys')).toEqual([]);
    expect(await plugin('unrevoked/', { recursive: true })).toMatchObject({ exit: 0 });
    expect((await engine.readCrl('root')).serials).toHaveLength(1);
  });

  test('WEAKER-2: settings that were put back to their defaults are changes, and a CRL with revocations stays', async () => {
    const engine = await PkiEngine.enable(server(), 'settings');
    const root = await engine.root('root');
    await engine.intermediate('inter', 'internal', { manual_chain: ['self'] });
    await engine.write('config/cluster', { path: 'https://bao.example/v1/settings' });
    const configure = async (isOn: boolean): Promise<void> => {
      await engine.write('config/crl', { disable: isOn, ocsp_disable: isOn });
      await engine.write('config/acme', { enabled: isOn });
      await engine.write('config/issuers', { default: 'root', default_follows_latest_issuer: isOn });
    };
    await configure(true);
    const { executor } = await backUp(server(), folder());
    await configure(false);
    await engine.write('issuer/inter', { issuer_name: 'inter' });
    await engine.write('roles/any', { allow_any_name: true, key_type: 'ec' });
    const revoked: Issued = await engine.issueRevoked('root');
    const before = await engine.view();

    expect(await executor('recover settings/ --recursive --yes')).toMatchObject(
      ends(0, /2 PKI settings changed since the backup: acme, crl[^]*enabled: not set now, true in the backup/),
    );
    expect(await engine.view()).toEqual(before);

    expect(await executor('recover settings/ --recursive --yes --overwrite')).toMatchObject(
      ends(0, 'They stay, since they have revocations'),
    );
    expect(await engine.request('GET', 'config/crl')).toMatchObject({ disable: false, ocsp_disable: true });
    expect(await engine.request('GET', 'config/issuers')).toMatchObject({ default_follows_latest_issuer: true });
    expect(await engine.verify(revoked, [root], ['root'])).toContain('certificate revoked');
  });

  test('WEAKER-3: an engine that was enabled by hand gets the tuning of the backup', async () => {
    const engine = await PkiEngine.enable(server(), 'tuned');
    await engine.root('root');
    await server().write('sys/mounts/tuned/tune', {
      allowed_response_headers: ['Replay-Nonce', 'Link'],
      audit_non_hmac_request_keys: ['common_name'],
      listing_visibility: 'unauth',
      trim_request_trailing_slashes: true,
    });
    const tuning = await tuningOf('tuned');
    const { executor, plugin } = await backUp(server(), folder());
    await remove('sys/mounts/tuned');
    expect(await executor('recover tuned/ --recursive --yes')).toMatchObject({ exit: 0 });
    expect(await tuningOf('tuned')).toEqual(tuning);
    await remove('sys/mounts/tuned');
    await server().write('sys/mounts/tuned', { type: 'pki' });

    const token = await tokenWith('untuned', { 'tuned/*': ['read', 'list', 'update'] });
    expect(await plugin('tuned/', { recursive: true, token, allowLostRestrictions: true })).toMatchObject(
      ends(14, 'sys/mounts/tuned/tune'),
    );
    expect(await plugin('tuned/', { recursive: true })).toMatchObject({
      ...ends(0, 'max_lease_ttl: not set now, 315360000 in the backup'),
      report: { tuning: { left: [] } },
    });
    expect(await tuningOf('tuned')).toEqual(tuning);
  });

  test("WEAKER-3: the tuning of the backup's own engine is replaced only with --overwrite", async () => {
    await enable('own', 1);
    await server().write('own/a', { v: 'a' });
    await server().write('sys/mounts/own/tune', { default_lease_ttl: '1h' });
    const { executor } = await backUp(server(), folder());
    const changes = { max_lease_ttl: '2h', listing_visibility: 'unauth', audit_non_hmac_response_keys: ['v'] };
    await server().write('sys/mounts/own/tune', { default_lease_ttl: 'system', ...changes });
    const changed = await tuningOf('own');

    expect(await executor('recover own/ --recursive --yes')).toMatchObject(
      ends(0, "tuning of own/ is not the backup's"),
    );
    expect(await tuningOf('own')).toEqual(changed);
    expect(await executor('recover own/ --recursive --yes --overwrite')).toMatchObject({ exit: 0 });
    expect(await tuningOf('own')).toMatchObject({ default_lease_ttl: 3_600, max_lease_ttl: 768 * 3_600 });
    expect((await executor('recover own/ --recursive --yes')).output).not.toContain('tuning');

    await enable('other', 1);
    const ofOther = await tuningOf('other');
    expect(await executor('recover own/ --recursive --yes --overwrite --to=other/')).toMatchObject({ exit: 0 });
    expect(await tuningOf('other')).toEqual(ofOther);
  });

  test("WEAKER-3: a role does not come back with longer-lived tokens than its method's tuning allowed", async () => {
    await server().write('sys/auth/short', { type: 'approle' });
    await server().write('sys/mounts/auth/short/tune', {
      max_lease_ttl: '10m',
      token_type: 'batch',
      user_lockout_config: { lockout_threshold: '3', lockout_duration: '1h', lockout_counter_reset_duration: '2h' },
    });
    await server().write('auth/short/role/web', { token_policies: 'web' });
    const tuning = await tuningOf('auth/short');
    const { executor } = await backUpFor(machine(), server(), folder());
    await remove('sys/auth/short');
    await server().write('sys/auth/short', { type: 'approle' });

    expect(await executor('recover auth/short/role/web --yes')).toMatchObject(
      ends(2, /max_lease_ttl: not set now, 600 in the backup[^]*--allow-lost-restrictions/),
    );
    expect(await read('auth/short/role/web')).toBeUndefined();
    expect(await executor('recover auth/short/ --recursive --yes')).toMatchObject({ exit: 0 });
    expect(await tuningOf('auth/short')).toEqual(tuning);
  });
});

test('WEAKER-1: a sandbox that is older than the backup gives no role', async () => {
  const server = servers.bao();
  const engine = await PkiEngine.enable(server, 'newer');
  await engine.fillSimply(0);
  const { executor, bucket, key } = await backUpFor(machine(), server, folder());
  // No image of the tests is newer than their sandbox.
  const manifest = join(bucket, manifestKey(key));
  const { version } = await server.health();
  await writeFile(manifest, (await readFile(manifest, 'utf8')).replace(`"${version}"`, '"2.99.0"'));
  await engine.request('DELETE', 'roles/any');

  expect(await executor(`recover newer/roles/any --yes --backup=${key}`)).toMatchObject(
    ends(2, /OpenBao 2\.99\.0 made the backup, and the sandbox's OpenBao 2[^]*--server-binary/),
  );
  expect(await engine.list('roles')).toEqual([]);
});

describe('between the products', () => {
  const ROLE = { allow_any_name: true, key_type: 'ec', serial_number_source: 'json', not_after_bound: 'forbid' };

  test.each(['vault', 'bao'])(
    'WEAKER-1: a move from Vault that %s reads names the fields that it drops',
    async (reader) => {
      const from = servers.vault();
      const to = servers.bao();
      const name = `moved-by-${reader}`;
      const engine = await PkiEngine.enable(from, name);
      await engine.fillSimply(0);
      await engine.write('roles/strict', ROLE);
      const { executor } = await backUpFor(machine(), from, folder());

      const line = `recover ${name}/ --recursive --yes --other-cluster --server-binary=/openbao/${reader}`;
      const { exit, output } = await executor(line, to);

      expect({ exit, warnings: output.match(/^warning: .*/gm) }).toEqual({
        exit: 0,
        warnings: [expect.stringMatching(/PKI role strict: .*field serial_number_source[, ]/)],
      });
      expect(await to.write(`${name}/issue/strict`, { common_name: 'a.example', ttl: '1h' })).toHaveProperty(
        'certificate',
      );
    },
  );

  test('WEAKER-1: what OpenBao has read of a backup of Vault does not go into Vault', async () => {
    const from = servers.vault();
    await from.write('sys/auth/machines', { type: 'approle' });
    await from.write('auth/machines/role/web', { alias_metadata: { team: 'shop' }, token_bound_cidrs: '10.0.0.0/8' });
    const { executor } = await backUpFor(machine(), from, folder());
    await from.request('DELETE', 'auth/machines/role/web');
    const line = 'recover auth/machines/role/web --yes --server-binary=/openbao/bao';

    expect(await executor(line)).toMatchObject(ends(15, 'a sandbox of OpenBao has read it'));
    expect(await from.request('GET', 'auth/machines/role/web')).toBeUndefined();

    await servers.bao().write('sys/auth/machines', { type: 'approle' });
    expect(await executor(line, servers.bao())).toMatchObject(ends(0, 'its stored field alias_metadata does not come'));
  });

  test('WEAKER-1: a role whose restriction the server lacks is written only with the flag', async () => {
    const from = servers.bao();
    const to = servers.vault();
    await (await PkiEngine.enable(from, 'back')).write('roles/strict', ROLE);
    const { executor } = await backUpFor(machine(), from, folder());
    const line = 'recover back/ --recursive --yes';

    // The first run enables the engine, so only the second can ask it before the question.
    for (const end of ['1 PKI role not written', 'nothing was written'])
      expect(await executor(line, to)).toMatchObject(
        ends(2, new RegExp(`^(?=[^]*no field not_after_bound)[^]*${end}`)),
      );
    expect(await to.request('GET', 'back/roles/strict')).toBeUndefined();

    expect(await executor(`${line} --allow-lost-restrictions`, to)).toMatchObject(ends(0, 'no field not_after_bound'));
    expect(await to.request('GET', 'back/roles/strict')).toMatchObject({ allow_any_name: true });
  });
});

test('compare shows a policy whose text is the same, and whose expiry is not', async () => {
  const server = servers.bao();
  const policy = 'path "a" { capabilities = ["read"] }';
  await server.write('sys/policies/acl/timed', { policy, ttl: '1h' });
  const { executor } = await backUp(server, folder());
  await server.write('sys/policies/acl/timed', { policy, ttl: '900h' });

  expect(await executor('compare latest live')).toMatchObject(ends(0, /policies[^]*timed/));
});
