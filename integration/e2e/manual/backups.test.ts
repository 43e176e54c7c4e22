/** Types the manual's examples of backups, rehearsals and copies in Kubernetes, with one cluster of one member. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { codeBlocksIn, examplesFor } from '../../../scripts/docs/examples.ts';
import type { ClusterStatus } from '../../../src/api/cluster/status.ts';
import { type ClusterManifest, merge } from '../../../src/api/testing/examples.ts';
import { Job, Secret } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { endOf } from '../harness/job.ts';
import { untilCondition } from '../harness/managed.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const BACKUPS = 'docs/back-up/backups.md';
const FAILURE_CODES = 'docs/reference/failure-codes.md';
const PROTECT = 'docs/back-up/protect-backups.md';
const REHEARSALS = 'docs/back-up/rehearsals.md';

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('manual-backups'));
const s3 = shared(() => StoreInCluster.open('s3'));
const gcs = shared(() => StoreInCluster.open('gcs'));
const terminal = shared(() => Terminal.withBao(space().name));

const type = (page: string, section: string, differences?: Differences): Promise<string> =>
  typeExample(terminal(), space().name, examples.take(page, section), differences);

/** The first block of a page in this language. */
const firstBlock = (page: string, language: string): unknown => parse(codeBlocksIn(page, language)[0] ?? '');

const change = (spec: unknown): Promise<string> =>
  space().kubectl('patch', 'openbaocluster/bao', '--type=merge', `--patch=${JSON.stringify({ spec })}`);

async function asAdmin(commands: string): Promise<string> {
  const typed = await terminal().inLogin('', commands);
  expect(typed).toMatchObject(succeeds());
  return typed.output;
}

const backUp = async (): Promise<void> =>
  expect(await terminal().type('kubectl openbao backup --wait')).toMatchObject(succeeds());

async function untilStatus(what: string, check: (status: ClusterStatus) => boolean): Promise<ClusterStatus> {
  const { status = {} } = await space().until(OpenBaoClusters, 'bao', what, (bao) => check(bao.status ?? {}));
  return status;
}

test('the first backup starts by itself, and further ones on request', async () => {
  const { accessKeyId = '', secretAccessKey = '' } = s3().credentials;
  const replace = {
    'accessKeyId=…': `accessKeyId=${accessKeyId}`,
    'AccessKey=…': `AccessKey=${secretAccessKey}`,
  };
  await type(BACKUPS, 'The first backup', { replace });
  // This also adds the CA of the store to the Secret.
  const { target } = await s3().backupFrom(space());
  const spec = { replicas: 1, resources: CPU_SHARE, backup: { target } };
  const manifest = merge(firstBlock(BACKUPS, 'yaml') as ClusterManifest, { spec });
  await writeFile(join(terminal().folder, 'cluster.yaml'), JSON.stringify(manifest));
  await type(BACKUPS, 'The first backup');

  await markKeysSaved(space().client, space().name);
  await asAdmin(`bao secrets enable -path=secret kv; bao secrets enable -path=payments kv
    for name in api canary db ldap mail smtp; do bao write secret/team/$name password=right; done
    for name in bank cards invoices; do bao write payments/$name password=right; done`);
  await type(BACKUPS, 'Back up now');
  await type(BACKUPS, 'Back up now');
  expect(await endOf(space(), 'backup-now')).toMatchObject({ succeeded: true });
}, 600_000);

test('doctor, status and the logs describe the backups', async () => {
  await type('docs/back-up/stores.md', 'Test the bucket');
  expect(await type(FAILURE_CODES, 'Find the code in Kubernetes')).toContain('Backed up and verified');
  await type(FAILURE_CODES, 'Operator');
}, 300_000);

test('a rehearsal reads the known secret', async () => {
  await change(firstBlock(REHEARSALS, 'yaml'));
  await untilCondition(space(), 'bao', { type: 'BackupRestorable', status: 'Unknown' });
  await space().kubectl('wait', '--for=create', 'cronjob/bao-rehearsal');
  await type(REHEARSALS, 'Rehearse every week');
}, 300_000);

test('the Secret with the seal of existing servers has the files that its stanza names', async () => {
  const seal = JSON.stringify(firstBlock(REHEARSALS, 'json'));
  await writeFile(join(terminal().folder, 'seal.json'), seal);
  await writeFile(join(terminal().folder, 'key'), 'a seal key');
  await type(REHEARSALS, 'The seal of existing servers');
  const { data = {} } = await space().until(Secret, 'bao-seal', 'is there', () => true);
  expect(Object.keys(data).sort()).toEqual([/\/openbao\/unseal\/(\w+)/.exec(seal)?.[1], 'seal.json']);
});

test('a copy is listed, and runs again when its Job is deleted', async () => {
  const { backup } = firstBlock(PROTECT, 'yaml') as { backup: { copies: object[] } };
  const { target } = await gcs().backupFrom(space());
  await change({ backup: { copies: backup.copies.map((copy) => ({ ...copy, target })) } });
  await type(PROTECT, 'Copies');
  const { metadata } = await space().until(Job, 'bao-copy-offsite', 'is there', () => true);
  await type(PROTECT, 'Copies');
  await space().until(Job, 'bao-copy-offsite', 'is new', (job) => job.metadata.uid !== metadata.uid);
  await change({ backup: { copies: null } });
}, 300_000);

test('a disabled engine holds retention until the backup is accepted', async () => {
  await asAdmin('bao secrets disable payments');
  await backUp();
  const { backup } = await untilStatus('is held', (status) => status.backup?.retentionHeld !== undefined);
  const annotation = `openbao.org/accepted-backup=${backup?.retentionHeld?.backup ?? ''}`;
  const status = await terminal().type('kubectl openbao status');
  expect(status.output).toMatch(
    /needs attention[^]*Retention is held[^]*gives up:[^]*openbao compare[^]*accepted-backup/,
  );
  expect(status).toEqual(succeeds(annotation));
  await space().kubectl('annotate', '--overwrite', 'openbaocluster/bao', annotation);
  await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'False' });
}, 300_000);

test('backups log in with the role that an administrator has created, whose issuer can be replaced', async () => {
  const role = examples.take(BACKUPS, 'A running cluster without the role').script;
  await asAdmin(`${role.replace(':default:', `:${space().name}:`)}
    bao delete auth/openbao-operator-backup/role/backup`);
  await change({ backup: { jwtAuthRole: 'backup' } });
  await untilCondition(space(), 'bao', { type: 'BackupLogin', status: 'True' });
  await backUp();

  const { issuer } = JSON.parse(await space().kubectl('get', '--raw=/.well-known/openid-configuration')) as {
    issuer: string;
  };
  const replaced = await asAdmin(`${examples.take(BACKUPS, 'The token issuer').script}
    echo "[$(bao read -field=bound_issuer auth/jwt/config)]"`);
  expect(replaced).toContain(`[${issuer}]`);
}, 300_000);

test('all examples are typed', () => expect(examples.left()).toEqual([]));
