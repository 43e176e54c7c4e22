import { expect, test } from '@jest/globals';
import { codeBlocksIn } from '../../../scripts/docs/examples.ts';
import { manifestKey } from '../../../src/archive/keys.ts';
import { shortId } from '../../../src/archive/short-id.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { hasEnded, OpenBaoRestores } from '../../../src/model/restores.ts';
import { Incident } from '../../partial/incident.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { createRestore } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { drill } from './drill.ts';

const TIMEOUT_MS = 900_000;
const s3 = shared(() => StoreInCluster.open('s3'));
const space = shared(() => TestNamespace.create('drill-partial'));
const copied = shared(() => TestNamespace.create('drill-partial'));
const other = shared(() => TestNamespace.create('drill-partial'));

async function backUp(terminal: Terminal): Promise<string> {
  const { output } = await terminal.type('kubectl openbao backup --wait');
  return /\S+\.snap/.exec(output)?.[0] ?? output;
}

test.concurrent(
  'PARTIAL-4, PARTIAL-6, PARTIAL-7: the plugin undoes the whole incident with one command',
  async () => {
    const { target } = await s3().backupFrom(space());
    await applyCluster(space(), 'bao', { replicas: 3, backup: { schedule: '0 3 1 1 *', target } });
    await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
    await using terminal = await Terminal.withBao(space().name);
    const shell = async (script: string) => {
      const { code, output } = await terminal.inLogin(
        '',
        `set -o pipefail; echo BEGIN; (set +o pipefail; ${script}) | cat`,
      );
      if (code !== 0) throw new Error(output);
      return output.slice(output.indexOf('BEGIN\n') + 6);
    };
    const incident = new Incident(shell);
    await incident.setUp();
    const backup = shortId(await backUp(terminal));
    await incident.destroy();
    await shell('bao auth disable openbao-operator-backup; bao secrets enable ssh');

    const taken = await terminal.type(`kubectl openbao restore ${backup} --only-missing --yes`);
    expect(taken).toEqual({ code: 41, output: expect.stringContaining('ssh/: its place is taken') });
    await shell(/bao secrets move.*/.exec(taken.output)?.[0] ?? 'false');
    await drill(terminal, 'Engines, logins or identities are gone', {
      env: { backup },
      verify: () => incident.expectUndone(),
    });

    expect(await space().kubectl('get', 'openbaorestores', '--no-headers')).toMatch(/^\S+ +bao +Completed .*$/);
    // The restore has ended with a backup, so no alarm waits for the next one.
    const read = (kind: string, path: string) =>
      space().kubectl('get', kind, `--output=jsonpath={.items[0].status.${path}}`);
    const [, closing] = /Backed up as (\S+\.snap)/.exec(await read('openbaorestores', 'message')) ?? [];
    await until('it is the latest', async () => (await read('openbaoclusters', 'backup.verdict.latest')) === closing);
    await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'False' });
    await space().kubectl('delete', 'pod', 'bao-0', 'bao-1', 'bao-2');
    await incident.expectUndone();
    await backUp(terminal);
    await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'False' });

    const [manifest = ''] = codeBlocksIn('docs/outage/partial-restore.md', 'yaml');
    const time = new Date().toISOString();
    await shell('bao secrets disable pki; bao auth disable approle');
    await space().applyText(manifest.replace('2026-12-18T09:30:00Z', time));
    const { status } = await space().until(OpenBaoRestores, 'lost-ca', 'has ended', hasEnded);
    expect(status).toMatchObject({ phase: 'Completed', partial: { summary: '1 secrets engine, 1 auth method' } });
    await shell('bao read pki/cert/ca; bao read auth/approle/role/ci; bao write pki/roles/later ttl=1h');

    // As a sync from Git does.
    await space().kubectl('delete', 'openbaorestore', 'lost-ca', '--cascade=foreground');
    await space().applyText(manifest.replace('2026-12-18T09:30:00Z', time));
    const again = await space().until(OpenBaoRestores, 'lost-ca', 'has ended', hasEnded);
    expect(again.status?.message).toMatch(/^nothing to restore.*Back already/);
    await shell('bao read pki/roles/later');
    const reset = await terminal.type(`kubectl openbao restore --before=${time} --reset=pki --yes --wait`);
    expect(reset).toEqual(succeeds('DISCARDS'));
    await expect(shell('bao read pki/roles/later')).rejects.toThrow('No value');
  },
  TIMEOUT_MS,
);

test.concurrent(
  'PARTIAL-4: an engine of external servers with a Shamir seal comes back',
  async () => {
    const [server, { target }] = await Promise.all([ForeignOpenBao.start(other(), 'own'), s3().backupFrom(other())]);
    const policy = 'path "sys/storage/raft/snapshot" { capabilities = ["read", "update"] }';
    await server.bao(['write', 'sys/policies/acl/restore', `policy=${policy}`]);
    const token = await server.bao(['token', 'create', '-policy=restore', '-period=24h', '-field=token']);
    await server.bao(['write', 'secret/db', 'value=kept']);
    const stringData = { token, keys: server.unsealKey ?? '' };
    await other().apply(desired(Secret, { metadata: { name: 'access' }, stringData }));
    const spec = { external: { addresses: [server.address] }, backup: { tokenSecretRef: { name: 'access' }, target } };
    await applyCluster(other(), 'bao', spec);
    await untilCondition(other(), 'bao', { type: 'Ready', status: 'True' });
    await using terminal = await Terminal.open(other().name);
    await backUp(terminal);
    await server.bao(['secrets', 'disable', 'secret']);
    await server.bao(['write', 'cubbyhole/later', 'value=stays']);

    const restore = 'kubectl openbao restore --only=secret --token-secret=access --yes --wait';
    expect(await terminal.type(`${restore} < /dev/null`)).toEqual({
      code: 41,
      output: expect.stringContaining('--unseal-keys-secret'),
    });
    expect(await terminal.type(`${restore} --unseal-keys-secret=access`)).toEqual(succeeds('1 secrets engine'));
    expect(await server.bao(['read', '-field=value', 'secret/db'])).toBe('kept');
    expect(await server.bao(['read', '-field=value', 'cubbyhole/later'])).toBe('stays');
  },
  TIMEOUT_MS,
);

test(
  'without the first store, the partial restore that recover offers reads the same copy',
  async () => {
    const { target } = await s3().backupFrom(copied());
    const offsite = await s3().backupFrom(copied());
    const copies = [{ name: 'offsite', target: { ...offsite.target, pathPrefix: 'far' } }];
    await applyCluster(copied(), 'bao', { backup: { schedule: '0 3 1 1 *', target, copies } });
    await untilCondition(copied(), 'bao', { type: 'BackupHealthy', status: 'True' });
    await using terminal = await Terminal.withBao(copied().name);
    expect(await terminal.inLogin('', 'bao secrets enable -path=apps kv; bao write apps/db v=kept')).toEqual(
      succeeds(),
    );
    const key = `far/${manifestKey(await backUp(terminal))}`;
    const isCopied = async () => (await s3().objects(offsite.target.bucket)).some((each) => each.key === key);
    await until('the copy has the backup', isCopied, 180_000);
    await s3().destroy(target.bucket);

    const recover = 'kubectl openbao recover apps/ --recursive --copy=offsite < /dev/null';
    const { output } = await terminal.inLogin('', `bao secrets disable apps; ${recover}`);
    expect(output).toContain('--only=apps/');
    const [offered = 'false'] = /kubectl openbao restore .*--only=.*/.exec(output) ?? [];
    expect(await terminal.type(`${offered} --yes`)).toEqual({
      code: 0,
      output: expect.stringMatching(/1 secrets engine[^]*Make\s+a\s+backup\s+now/),
    });
    expect(await terminal.inLogin('', 'bao read -field=v apps/db')).toEqual(succeeds('kept'));
  },
  TIMEOUT_MS,
);

const partial = { cluster: 'bao', onlyMissing: true };
test.each([
  [{ cluster: 'other', partial }, 'name different clusters'],
  [{ partial: { onlyMissing: true } }, 'spec.cluster is required'],
  [{ partial: { cluster: 'bao', onlyMissing: false } }, 'say what to restore'],
  [{ partial: { cluster: 'bao', only: [] } }, 'spec.partial.only'],
  [{ partial, force: true }, 'never forced'],
  [{ partial, image: 'localhost/other' }, 'no other image'],
  [{ partial, preRestoreSnapshot: false }, 'always backs up'],
])('the API server refuses %j', async (spec, message) => {
  await expect(createRestore(other(), 'invalid', spec)).rejects.toThrow(message);
});
