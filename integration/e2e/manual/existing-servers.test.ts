/**
 * Types docs/run/existing-servers.md for a server with a Shamir seal: it is backed up, and then moves into a cluster.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse, stringify } from 'yaml';
import { codeBlocksIn, examplesFor } from '../../../scripts/docs/examples.ts';
import { run } from '../../../scripts/run.ts';
import { type ClusterManifest, merge } from '../../../src/api/testing/examples.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { shared } from '../../servers/shared.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { untilCondition } from '../harness/managed.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const PAGE = 'docs/run/existing-servers.md';

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('existing'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const forward = shared(() => space().forward('openbao-0', 8200));

let old: ForeignOpenBao;
/** The variables of an administrator of the old OpenBao. */
let env: Record<string, string>;

beforeAll(async () => {
  old = await ForeignOpenBao.start(space(), 'openbao');
  await old.bao(['kv', 'put', 'secret/greeting', 'value=moved']);
  env = { BAO_ADDR: `http://${forward().host}`, BAO_TOKEN: (await old.bao(['print', 'token'])).trim() };
  // The official chart lets its servers review tokens.
  const binding = ['--clusterrole=system:auth-delegator', `--serviceaccount=${space().name}:default`];
  await space().kubectl('create', 'clusterrolebinding', space().name, ...binding);
});
afterAll(() => run('kubectl', ['delete', 'clusterrolebinding', space().name, '--ignore-not-found']));

const type = (section: string, differences?: Differences) =>
  typeExample(terminal(), space().name, examples.take(PAGE, section), { env, ...differences });

test('a server of the official chart gets its first backup', async () => {
  const { name } = space();
  const section = 'The first backup';
  await type(section, { replace: { 'namespaces=openbao': `namespaces=${name}` } });

  const manifest = parse(codeBlocksIn(PAGE, 'yaml')[0] ?? '') as ClusterManifest;
  const target = store().target(await store().newBucket());
  const ours = merge(manifest, { metadata: { namespace: name }, spec: { backup: { target } } });
  await writeFile(join(terminal().folder, 'backups.yaml'), stringify(ours));

  const { accessKeyId = '', secretAccessKey = '', caCert = '' } = store().credentials;
  const replace = {
    'namespace=openbao': `namespace=${name}`,
    'accessKeyId=…': `accessKeyId=${accessKeyId}`,
    'secretAccessKey=…': `secretAccessKey=${secretAccessKey} --from-literal=caCert='${caCert}'`,
  };
  await type(section, { replace });
  await type(section);
  await untilCondition(space(), 'openbao-backups', { type: 'BackupHealthy', status: 'True' });
  await type(section);
});

test('its unseal keys are proven', async () => {
  await type('Prove the unseal keys', { replies: [[/Unseal key 1 of 1/, old.unsealKey ?? '']] });
});

test('its data moves into a cluster', async () => {
  const section = 'Move in';
  await space().apply(store().secret('bucket'));
  const fields = JSON.stringify(store().target(await store().newBucket())).slice(1, -1);
  const bucket = { 'bucket: openbao-backups, region: eu-central-1': fields };
  await type(section, { replace: { ...bucket, 'http://old:8200': old.address } });
  await type(section, {
    replace: { ...bucket, 'replicas: 1': `replicas: 1\n  resources: ${JSON.stringify(CPU_SHARE)}` },
  });
  await space().until(OpenBaoRestores, 'move-in', 'asks for the old keys', ({ status }) =>
    Boolean(status?.message?.includes('-migrate')),
  );
  await type(section);
  await type(section, { replies: [[/will be hidden\): /, old.unsealKey ?? '']] });
  const { status } = await untilPhase(space(), 'move-in', 'Completed', 'Failed', 'Unknown');
  expect(status).toMatchObject({ phase: 'Completed' });
  const read = ['kv', 'get', '-field=value', 'secret/greeting'];
  expect(await old.typeAt('bao-0', read, 'BAO_CACERT=/openbao/tls/ca.crt')).toBe('moved');
  await type(section);
  await type(section);
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));
