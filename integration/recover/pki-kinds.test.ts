/**
 * The plan and the writes of a CA against real servers, in this process: that is fast enough to kill a run after each
 * write.
 */
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { RecoveredItems } from '../../src/api/recovered-items.ts';
import type { OpenedBackup, Values } from '../../src/archive/opened-backup.ts';
import { Failure } from '../../src/base/failure.ts';
import { itemSourceOf, listItems, mountIn } from '../../src/executor/inspect/items.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { readBackup } from '../../src/reader/read-backup.ts';
import { type KnownItem, planItems } from '../../src/recovery/items/plan.ts';
import { writeItems } from '../../src/recovery/items/write.ts';
import { readPermissions } from '../../src/recovery/live/permissions.ts';
import type { LiveServer, Place } from '../../src/recovery/live/server.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { type Filled, PkiEngine } from './pki-engine.ts';
import { helpersFor } from './programs.ts';

const servers = {
  bao: shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' })),
  vault: shared(() => OracleServer.start({ program: 'vault', seal: 'shamir' })),
};

/**
 * The items of an engine in a snapshot, and their listed fields by path. The server itself stands in for the sandbox.
 */
async function readItems(server: OracleServer, { path }: PkiEngine) {
  const { backup: read } = await readBackup(await server.snapshot(), {
    kind: 'folder',
    path: path.slice(0, -1),
  });
  const backup = Object.assign(read as OpenedBackup, {
    readApi: (at: string) => server.request<Values>('GET', at),
  });
  const mount = mountIn('', 'mounts', [path, { type: 'pki' }]);
  const source = await itemSourceOf(backup, mount);
  const listed = await listItems(backup, mount);
  const items: KnownItem[] = [];
  for (const { kind, name } of listed) items.push({ kind, name, content: await kind.read(source, name) });
  return {
    items,
    fields: Object.fromEntries(listed.map(({ kind, name, fields }) => [kind.folder + name, fields])),
  };
}

interface Options {
  readonly overwrite?: boolean;
  readonly token?: string;
  /** From this write on, no request reaches the server. */
  readonly killAt?: (path: string, count: number) => boolean;
}

/** @returns the states of the plan that are not `same`, and the failures */
async function recover(
  server: OracleServer,
  items: readonly KnownItem[],
  { path: mount }: PkiEngine,
  options: Options = {},
) {
  const { overwrite = false, token = server.access.token, killAt = () => false } = options;
  const node = new OpenBaoNode({ timeout: 60_000 }, server.access.container.address);
  let writes = 0;
  let isKilled = false;
  const request: OpenBaoNode['request'] = (method, path, rest) => {
    if (path.startsWith(mount) && (method === 'POST' || path.includes('crl/rotate')))
      isKilled ||= killAt(path, ++writes);
    return isKilled ? Promise.reject(new Failure('interrupted', 'killed')) : node.request(method, path, rest);
  };
  const live: LiveServer = {
    node: { request, address: node.address },
    token,
    namespace: '',
    signal: new AbortController().signal,
  };
  const session = { live, permissions: await readPermissions(live), hasKeys: true };
  const destination = { namespace: '', mount, type: 'pki', action: 'keep' } as const;
  const source = { ...destination, unreadable: [] } as Place as RecoveredItems;
  const plan = await planItems(session, { source, items }, destination, overwrite);
  const { failed, stopped } = await writeItems(live, {
    destination,
    wanted: plan.filter(({ willWrite }) => willWrite),
    log: () => undefined,
  });
  node.close();
  const states = plan
    .filter(({ state }) => state !== 'same')
    .map(({ kind, name, state }) => [kind.folder + name, state] as const);
  const failures = [...new Set([...failed.values(), stopped ?? []].flat())]
    .filter(({ code }) => code !== 'interrupted')
    .map(({ message }) => message);
  return { states: Object.fromEntries(states), failures, isKilled };
}

describe.each<ServerProgram>(['bao', 'vault'])('on %s', (program) => {
  const server = servers[program];
  let engines = 0;
  const newEngine = () => PkiEngine.enable(server(), `pki-${String(++engines)}`);
  const defaultOf = (engine: PkiEngine) => engine.request('GET', 'config/issuers');
  const into = (engine: PkiEngine, items: readonly KnownItem[], options?: Options) =>
    recover(server(), items, engine, options);

  describe('an engine that has everything', () => {
    let original: PkiEngine;
    let made: Filled;
    let backup: Awaited<ReturnType<typeof readItems>>;
    let view: object;

    beforeAll(async () => {
      original = await newEngine();
      made = await original.fill();
      [backup, view] = [await readItems(server(), original), await original.view()];
    });

    test('is the same as its backup', async () => {
      expect((await into(original, backup.items)).states).toEqual({});
    });

    test('CA-1: comes back although each run is killed after one write, and never has a CRL that lacks a revocation', async () => {
      const engine = await newEngine();
      const revoked = [made.revoked, made.outside].map((each) => each.serial_number);
      let allowed = 1;
      for (let before = ''; ;) {
        const run = await into(engine, backup.items, { killAt: (_path, count) => count > allowed });
        expect(run.failures).toEqual([]);
        if (!run.isKilled) break;
        // A run begins with the same write as the one before it, if that was not the last write of its item.
        allowed = JSON.stringify(run.states) === before ? allowed + 1 : 1;
        before = JSON.stringify(run.states);
        const crl = await engine.readCrl('root').catch(() => undefined);
        expect(crl?.serials ?? revoked).toEqual(expect.arrayContaining(revoked));
      }

      expect(await engine.view()).toEqual(view);
      // One has expired, and the issuer of the other is gone.
      const { states } = await into(engine, backup.items);
      expect(Object.values(states)).toEqual(['kept', 'kept']);
      const lasting = Object.entries(backup.fields).filter(([path]) => !(path in states));
      expect((await readItems(server(), engine)).fields).toEqual(Object.fromEntries(lasting));
      expect((await engine.readCrl('root')).serials).toHaveLength(3);
    });

    test('CA-1: comes back beside a new CA, which keeps the default, its names and its URLs', async () => {
      const engine = await newEngine();
      const fresh = await engine.root('root');
      await engine.write('config/issuers', { default: 'root', default_follows_latest_issuer: true });
      await engine.write('config/urls', { ocsp_servers: ['https://new.example'] });

      expect(await into(engine, backup.items)).toMatchObject({
        states: { 'issuer/default': 'kept', 'config/urls': 'changed' },
        failures: [],
      });
      expect(await engine.request('GET', 'config/urls')).toMatchObject({
        ocsp_servers: ['https://new.example'],
      });
      const again = await into(engine, backup.items, { overwrite: true });
      expect(Object.values(again.states).sort()).toEqual(['changed', 'kept', 'kept', 'kept']);

      expect(await engine.request('GET', 'config/urls')).toEqual(await original.request('GET', 'config/urls'));
      expect(await defaultOf(engine)).toEqual({
        default: fresh.issuer_id,
        default_follows_latest_issuer: true,
      });
      expect(await engine.request('GET', 'config/keys')).toEqual({ default: fresh.key_id });
      expect(await engine.request('GET', 'issuer/root')).toMatchObject({ issuer_id: fresh.issuer_id });
      const { issuer_id: oldId } = made.root;
      expect(await engine.verify(await engine.issue(oldId), [made.root], [oldId])).toContain('leaf: OK');
      expect(await engine.verify(made.revoked, [made.root], [oldId])).toContain('certificate revoked');
      expect((await engine.readCrl('root')).serials).toEqual([]);
    });

    test('comes back into the other product', async () => {
      const other = servers[program === 'bao' ? 'vault' : 'bao']();
      const engine = await PkiEngine.enable(other, 'moved');
      const { failures } = await recover(other, backup.items, engine);

      // Each has fields of a role that the other lacks, and only OpenBao has CEL.
      expect(failures).toEqual(
        program === 'bao'
          ? [expect.stringContaining('not_after_bound'), expect.stringContaining('cel/roles/never')]
          : [expect.stringContaining('serial_number_source'), expect.stringContaining('max_ttl')],
      );
      expect(await engine.verify(await engine.issue('inter'), [made.root, made.inter], ['root', 'inter'])).toContain(
        'leaf: OK',
      );
      expect(await engine.verify(made.revoked, [made.root], ['root'])).toContain('certificate revoked');
    });

    test('a token that may not revoke writes no issuer and no key', async () => {
      const engine = await newEngine();
      const { tokenWith } = helpersFor(server);
      const all = { [`${engine.path}*`]: ['read', 'list', 'update'] };
      const token = await tokenWith('some', { ...all, [`${engine.path}revoke`]: ['deny'] });

      expect((await into(engine, backup.items, { token })).states).toMatchObject({ 'key/root': 'forbidden' });
      expect([await engine.list('issuers'), await engine.list('keys')]).toEqual([[], []]);
      expect((await into(engine, backup.items, { token: await tokenWith('all', all) })).failures).toEqual([]);
      expect(await engine.view()).toEqual(view);
    });

    test('CA-1: a deleted issuer whose key is still there does not become the default, and its references are repaired', async () => {
      const { number } = await original.readCrl('root');
      await original.request('DELETE', 'issuer/root');
      await into(original, backup.items, { killAt: (_path, count) => count > 2 });
      expect(await defaultOf(original)).toEqual({
        default: made.inter.issuer_id,
        default_follows_latest_issuer: false,
      });

      expect(await into(original, backup.items)).toMatchObject({
        states: {
          'issuer/root': 'incomplete',
          'issuer/inter/manual_chain': 'incomplete',
          'roles/every-field': 'incomplete',
        },
        failures: [],
      });
      expect(await original.view()).toEqual(view);
      expect((await original.readCrl('root')).number).toBeGreaterThan(number);
    });
  });

  test('an issuer is not imported if default_follows_latest_issuer could be left off for good', async () => {
    const engine = await newEngine();
    await engine.fillSimply(0);
    const { items } = await readItems(server(), engine);
    await engine.write('config/issuers', { default: 'root', default_follows_latest_issuer: true });
    const { issuer_id: id } = await engine.root('next');
    await engine.request('DELETE', 'issuer/root');

    expect((await into(engine, items)).failures[0]).toContain('default_follows_latest_issuer is on');
    expect(await defaultOf(engine)).toEqual({ default: id, default_follows_latest_issuer: true });
  });

  test('an issuer that was changed or revoked since the backup stays so, and --overwrite undoes only the change', async () => {
    const engine = await newEngine();
    await engine.fillSimply(0);
    const { items } = await readItems(server(), engine);
    await engine.write('issuer/root', { issuer_name: 'renamed' });
    await engine.write('issuer/renamed/revoke');

    expect((await into(engine, items)).states).toEqual({ 'issuer/root': 'changed' });
    expect((await into(engine, items, { overwrite: true })).failures).toEqual([]);
    expect(await engine.request('GET', 'issuer/root')).toMatchObject({ revoked: true });
  });

  test('a certificate that was revoked and then imported as an issuer is revoked again, and is no change where it stayed', async () => {
    const engine = await newEngine();
    const other = await newEngine();
    await engine.fillSimply(0);
    const { csr } = await engine.write<{ csr: string }>('intermediate/generate/internal', {
      common_name: 'late',
      key_type: 'ec',
    });
    const { certificate, serial_number: serial } = await engine.write('root/sign-intermediate', { csr });
    await engine.write('revoke', { certificate });
    await engine.write('intermediate/set-signed', { certificate });
    const { items } = await readItems(server(), engine);

    expect((await into(engine, items)).states).toEqual({});
    expect((await into(other, items)).failures).toEqual([]);
    expect((await other.readCrl('root')).serials).toEqual([serial]);
  });

  describe('many revocations', () => {
    let original: PkiEngine;
    let items: readonly KnownItem[];

    beforeAll(async () => {
      original = await newEngine();
      await original.fillSimply(30);
      ({ items } = await readItems(server(), original));
    });

    test.each(['revoke', 'crl/rotate-delta'])(
      'CA-1: a run that is killed at %s leaves CRLs that the server rebuilds, and the next run puts the settings back',
      async (path) => {
        const engine = await newEngine();
        const own = await engine.write('config/crl', { expiry: '3600', auto_rebuild_grace_period: '2d' });
        let seen = 0;
        await into(engine, items, { killAt: (each) => each.endsWith(path) && ++seen > 15 });
        expect(await engine.request('GET', 'config/crl')).toMatchObject({
          disable: false,
          auto_rebuild: true,
          auto_rebuild_grace_period: expect.stringMatching(/^3599\./),
        });

        expect(await into(engine, items)).toMatchObject({
          states: { 'config/crl': 'incomplete' },
          failures: [],
        });
        expect(await engine.request('GET', 'config/crl')).toEqual(own);
        const before = await original.readCrl('root');
        const after = await engine.readCrl('root');
        expect(after.serials).toEqual(before.serials);
        expect(after.number).toBeGreaterThan(before.number);
      },
    );

    test('with auto_rebuild, a CRL that lacks them is built although all revocations are there', async () => {
      const engine = await newEngine();
      await engine.write('config/crl', { auto_rebuild: true });
      await into(
        engine,
        items.filter(({ kind }) => kind.folder !== 'cert/'),
      );
      await into(engine, items, { killAt: (path) => path.endsWith('crl/rotate') });
      expect((await engine.readCrl('root')).serials).toEqual([]);

      expect((await into(engine, items)).states).toEqual({
        'config/crl': 'changed',
        'issuer/root/crl': 'incomplete',
      });
      expect((await engine.readCrl('root')).serials).toHaveLength(30);
    });

    test('a recovery fails if the engine has disabled its CRLs', async () => {
      const engine = await newEngine();
      await engine.write('config/crl', { disable: true });

      expect((await into(engine, items)).failures).toEqual([expect.stringContaining('has disabled its CRLs')]);
      expect((await into(engine, items, { overwrite: true })).failures).toEqual([]);
      expect((await engine.readCrl('root')).serials).toHaveLength(30);
    });
  });
});
