/** Types the part of docs/servers/move-to-raft.md for the official chart, on a server as that chart runs it. */
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { parse, stringify } from 'yaml';
import { PLAIN_STORAGE } from '../../../emulators/versions.ts';
import { codeBlocksIn, examplesFor, examplesIn } from '../../../scripts/docs/examples.ts';
import { run } from '../../../scripts/run.ts';
import { type ClusterManifest, merge } from '../../../src/api/testing/examples.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { foreignObjects, ForeignOpenBao } from '../harness/foreign-openbao.ts';
import { untilCondition } from '../harness/managed.ts';
import { typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const PAGE = 'docs/servers/move-to-raft.md';
const SET_UP = 'docs/run/existing-servers.md';
const TIMEOUT_MS = 900_000;
const STEP_MS = 240_000;
const ON_FILES = { storage: `storage "${PLAIN_STORAGE}" { path = "/openbao/data" }`, hasVolume: true };

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('move-to-raft'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));
afterAll(() => run('kubectl', ['delete', 'clusterrolebinding', space().name, '--ignore-not-found']));

const untilResponds = () =>
  until(
    'it responds',
    () => space().kubectl('exec', 'openbao-0', '--', 'sh', '-c', 'bao status; test $? != 1'),
    STEP_MS,
  );

/** Does steps 1 and 2 of the page for existing servers, and applies its manifest. */
async function setUpBackups(server: ForeignOpenBao): Promise<void> {
  const { name } = space();
  const binding = ['--clusterrole=system:auth-delegator', `--serviceaccount=${name}:default`];
  await space().kubectl('create', 'clusterrolebinding', name, ...binding);
  const login = examplesIn(SET_UP)[0]?.script.replace('namespaces=openbao', `namespaces=${name}`);
  await server.shell(login ?? 'false');
  const manifest = parse(codeBlocksIn(SET_UP, 'yaml')[0] ?? '') as ClusterManifest;
  const target = s3().target(await s3().newBucket());
  await space().apply(s3().secret('s3-credentials'));
  await space().applyText(stringify(merge(manifest, { metadata: { namespace: name }, spec: { backup: { target } } })));
}

test(
  'MOVE-1: the page moves the storage of a pod to Raft, up to a rehearsal, and back',
  async () => {
    const server = await ForeignOpenBao.start(space(), 'openbao', ON_FILES);
    const greeting = () => until('it is active', () => server.bao(['read', '-field=text', 'secret/greeting']), STEP_MS);
    const replies = [[/Unseal [Kk]ey (\(|1 of)/, server.unsealKey ?? ''] as const];
    const typeNext = () =>
      typeExample(terminal(), space().name, examples.take(PAGE, 'In the official chart'), { replies });
    await server.bao(['write', 'secret/greeting', 'text=before']);
    await setUpBackups(server);
    const refused = await untilCondition(space(), 'openbao-backups', {
      type: 'Ready',
      status: 'False',
      reason: 'NoSnapshots',
    });
    expect(refused.message).toContain(PAGE);

    const script = 'move-to-raft.sh';
    await copyFile(join(import.meta.dirname, '../../../docs/servers', script), join(terminal().folder, script));
    await space().apply(...foreignObjects('openbao', { ...ON_FILES, storage: codeBlocksIn(PAGE, 'hcl')[1] ?? '' }));
    await typeNext();
    await typeNext();
    await untilResponds();
    await typeNext();
    expect(await greeting()).toBe('before');
    await untilCondition(space(), 'openbao-backups', { type: 'BackupReady', status: 'True' });
    await typeNext();
    expect(examples.left()).toEqual([]);

    await server.bao(['write', 'secret/greeting', 'text=after']);
    await space().apply(...foreignObjects('openbao', ON_FILES));
    await space().kubectl('delete', 'pod', 'openbao-0');
    await untilResponds();
    await server.unseal();
    expect(await greeting()).toBe('before');
  },
  TIMEOUT_MS,
);
