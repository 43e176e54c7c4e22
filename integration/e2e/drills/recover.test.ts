import { expect, test } from '@jest/globals';
import { forEachConcurrently } from '../../../src/base/concurrently.ts';
import { retry } from '../../../src/base/time.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { keysIn } from '../../../src/recovery/common/paths.ts';
import { shared } from '../../servers/shared.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { administeredCluster } from './administered.ts';
import { drill } from './drill.ts';

const TIMEOUT_MS = 400_000;
/** Secrets in the engine. */
const SECRETS = Number(process.env.DRILL_SECRETS ?? 120);
const APP = ['app/db', 'app/db/replica', 'app/a b#?%ü'];
const BULK = Array.from({ length: SECRETS - APP.length }, (_name, index) => `bulk/${index}`);

const space = shared(() => TestNamespace.create('drill-recover'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));

const bao = shared(() => administeredCluster(space(), s3()));

async function backUp(): Promise<void> {
  expect(await terminal().type('kubectl openbao backup --wait')).toMatchObject({ code: 0 });
}

async function expectSecrets(names: readonly string[]): Promise<void> {
  for (const name of names) {
    const expected = { data: { data: { password: `planted ${name}` } } };
    expect(await bao().request('GET', `secret/data/${name}`)).toMatchObject(expected);
  }
}

const countBulk = async (): Promise<number> => keysIn(await bao().request('LIST', 'secret/metadata/bulk/')).length;

test(
  'DRILL-3: a secrets engine that was disabled comes back with its secrets and its configuration',
  async () => {
    await bao().request('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
    const configure = () => bao().request('POST', 'secret/config', { max_versions: 7 });
    // A new engine refuses requests until it has set up its storage.
    await retry(configure, { attempts: 8, firstDelay: 100, shouldRetry: () => true });
    await forEachConcurrently([...APP, ...BULK], async (name) => {
      await bao().request('POST', `secret/data/${name}`, { data: { password: `planted ${name}` } });
    });
    await backUp();
    await bao().request('DELETE', 'sys/mounts/secret');
    await backUp();
    await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'True' });
    const status = await terminal().type('kubectl openbao status');

    const output = await drill(terminal(), 'A secrets engine is disabled', {
      verify: () => expectSecrets(APP),
    });
    expect(output).toContain('logging in as admin with the password in Secret bao-admin');
    expect(output).toContain(`${SECRETS} of ${SECRETS} secrets written`);
    expect(await countBulk()).toBe(BULK.length);
    expect(await bao().request('GET', 'secret/config')).toMatchObject({ data: { max_versions: 7 } });
    expect(output + (await space().kubectl('get', 'events,jobs,pods', '--output=json'))).not.toContain('planted');
    expect(status.output).toMatch(/openbao compare /);
    // The new engine has another UUID, so both say what is left to accept.
    for (const text of [status.output, output])
      expect(text).toMatch(/gives up:\n +- [^]*openbao compare [^]*accepted-backup=/);
  },
  TIMEOUT_MS,
);

test(
  'DRILL-1: a secret that was deleted before the latest backup comes back',
  async () => {
    await backUp();
    await bao().request('DELETE', 'secret/metadata/app/db');
    await backUp();
    await drill(terminal(), 'A secret is deleted', { verify: () => expectSecrets(['app/db']) });
  },
  TIMEOUT_MS,
);

test(
  'DRILL-2: a folder that was deleted before the latest backup comes back, and what was written since stays',
  async () => {
    await backUp();
    for (const name of APP) await bao().request('DELETE', `secret/data/${name}`);
    await backUp();
    await bao().request('POST', 'secret/data/app/db', { data: { password: 'new' } });
    const output = await drill(terminal(), 'A folder is deleted', {
      verify: () => expectSecrets(APP.slice(1)),
    });
    expect(output).toContain('1 changed since: db');
    expect(await bao().request('GET', 'secret/data/app/db')).toMatchObject({
      data: { data: { password: 'new' } },
    });
  },
  TIMEOUT_MS,
);

test(
  'RECOVER-4: after the terminal was closed in the middle, the same command writes what is left',
  async () => {
    await bao().request('DELETE', 'sys/mounts/secret');
    const { status } = await space().until(OpenBaoClusters, 'bao', 'has backups', () => true);
    const command =
      'kubectl openbao recover secret/bulk --recursive --yes ' + `--backup=${status?.backup?.recent?.[0]?.key}`;
    await terminal().type(command, { closeAt: /\d+ of \d+ written/ });
    const { code, output } = await terminal().type(command);
    expect({ code, output }).toEqual({ code: 0, output: expect.stringMatching(/\d+ the same/) });
    expect(await countBulk()).toBe(BULK.length);
    expect(await bao().request('GET', 'secret/data/bulk/0')).toMatchObject({
      data: { metadata: { version: 1 } },
    });
  },
  TIMEOUT_MS,
);

test(
  'RET-7: with keepLostFor, an engine that is removed raises no alarm, shows in the status, and can be recovered',
  async () => {
    const patch = (keepLostFor: string) =>
      space().kubectl(
        'patch',
        'obc',
        'bao',
        '--type=merge',
        `--patch=${JSON.stringify({ spec: { backup: { retention: { keepLostFor } } } })}`,
      );
    await expect(patch('6m')).rejects.toThrow('minutes, not months');
    await patch('30d');
    await bao().request('POST', 'sys/mounts/branch', { type: 'kv' });
    const { uuid } = ((await bao().request('GET', 'sys/mounts/branch')) as { data: { uuid: string } }).data;
    for (const name of APP) await bao().request('POST', `branch/${name}`, { password: 'kept' });
    const begun = Date.now();
    await backUp();
    // The drills before this one have lost most of the data, which keepLostFor does not cover.
    const held = await space().until(
      OpenBaoClusters,
      'bao',
      'has the hold of that backup',
      (cluster) => Date.parse(cluster.status?.backup?.lastSuccess?.time ?? '') > begun,
    );
    await space().kubectl(
      'annotate',
      '--overwrite',
      'obc',
      'bao',
      `openbao.org/accepted-backup=${held.status?.backup?.retentionHeld?.backup ?? ''}`,
    );
    await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'False' });
    await bao().request('DELETE', 'sys/mounts/branch');
    await backUp();
    const { status } = await space().until(OpenBaoClusters, 'bao', 'has the loss of that engine', (cluster) =>
      JSON.stringify(cluster.status?.backup?.keptLosses ?? {}).includes(uuid.slice(0, 8)),
    );
    expect(status?.backup?.verdict?.doubt).toBeUndefined();
    await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'False' });
    expect((await terminal().type('kubectl openbao status')).output).toMatch(
      /: healthy\n[^]*^Removed .*kept for a time/m,
    );

    const { code, output } = await terminal().type('kubectl openbao recover branch/ --recursive --yes');
    expect({ code, output }).toEqual({
      code: 0,
      output: expect.not.stringContaining('What needs attention'),
    });
    expect(await bao().request('GET', 'branch/app/db')).toMatchObject({ data: { password: 'kept' } });
  },
  TIMEOUT_MS,
);
