import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { desired } from '../../../src/kube/apply.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { drill } from './drill.ts';

const space = shared(() => TestNamespace.create('drill-stores'));
const s3 = shared(() => StoreInCluster.open('s3'));
const azure = shared(() => StoreInCluster.open('azure'));
const terminal = shared(() => Terminal.open(space().name));
let bucket = '';
const bao = shared(async () => {
  const backup = await s3().backupFrom(space());
  bucket = backup.target.bucket;
  await s3().enableVersioning(bucket);
  return ManagedCluster.start(space(), 'bao', { backup });
});

async function status(): Promise<string> {
  return (await terminal().type('kubectl openbao status')).output;
}

/** Backs up, and waits until the status has that backup. */
async function backUp(): Promise<string> {
  const { code, output } = await terminal().type('kubectl openbao backup --wait');
  expect({ code, output }).toEqual({ code: 0, output: expect.stringContaining('verified') });
  return untilKnown(output);
}

async function untilKnown(output: string): Promise<string> {
  const [, key = ''] = /(\S+): verified/.exec(output) ?? [];
  await bao().until(`has the backup ${key}`, ({ backup }) => backup?.lastSuccess?.key === key);
  return key;
}

/** Reads the secret from the backup that a command has just made. */
async function expectInBackup(output: string, value: string): Promise<void> {
  const key = await untilKnown(output);
  await bao().setSecret('greeting', 'changed since');
  const script = `kubectl openbao recover secret/greeting --backup=${key} --file=${value}.json; cat ${value}.json`;
  const read = await terminal().type(script, { env: { BAO_TOKEN: await bao().adminToken() } });
  expect(read).toEqual({ code: 0, output: expect.stringContaining(`"${value}"`) });
}

/** Destroys the only volume, and writes the manifest from which the cluster is to come back. */
async function loseVolume(source?: object): Promise<void> {
  const { apiVersion, kind, spec } = await bao().until('is there', () => true);
  const manifest = {
    apiVersion,
    kind,
    metadata: { name: 'bao' },
    spec: { ...(spec as SpecInput), initFrom: { source } },
  };
  await writeFile(join(terminal().folder, 'bao.yaml'), JSON.stringify(manifest));
  await space().kubectl('delete', 'pvc/data-bao-0', 'pod/bao-0');
}

/** Expects the secret in the cluster that has come back, and removes its `initFrom.source` as the manual asks. */
async function expectBack(value: string): Promise<void> {
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect(await bao().secret('greeting')).toBe(value);
  await bao().change({ initFrom: { source: null } } as never);
}

test('DRILL-13: backups have stopped, doctor names the cause, and the next backup has the secret', async () => {
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await bao().setSecret('greeting', 'resumed');
  const stringData = { ...s3().credentials, secretAccessKey: 'rotated-elsewhere' };
  await space().apply(desired(Secret, { metadata: { name: 's3' }, stringData }));
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'unnoticed');
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False' });
  expect(await status()).toContain('kubectl openbao doctor bao');

  await drill(terminal(), 'Backups have stopped', {
    repair: async (output) => {
      expect(output).toContain('secretAccessKey');
      await space().apply(s3().secret('s3'));
    },
    verify: (output) => expectInBackup(output, 'resumed'),
  });
});

test('DRILL-17: all volumes are lost, restore refuses, and the cluster is created again from its backup', async () => {
  await bao().setSecret('greeting', 'before the loss');
  await backUp();
  await loseVolume();
  const shown: string[] = [];
  const namesTheLoss = async () => {
    shown.push(await status());
    return shown.at(-1)?.includes('manifest=MANIFEST') || undefined;
  };
  await until('status names the loss', namesTheLoss, 300_000);
  expect(shown.filter((screen) => /bao-0:? +sealed\b(?! or)/.test(screen))).toEqual([]);
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'DataMissing' });
  const refused = await terminal().type('kubectl openbao restore --yes --wait');
  expect(refused).toEqual({ code: 2, output: expect.stringContaining('volumes of bao are lost') });
  expect(await status()).toContain('manifest=MANIFEST');

  await drill(terminal(), 'All volumes are lost', { verify: () => expectBack('before the loss') });
}, 600_000);

test('DRILL-14: the bucket is emptied and the volumes are lost, and the versions of the bucket bring the data back', async () => {
  await bao().setSecret('greeting', 'before the attack');
  await backUp();
  await bao().request('DELETE', 'secret/greeting');
  await s3().empty(bucket);
  await terminal().type('kubectl openbao doctor');
  await untilCondition(space(), 'bao', { type: 'BackupsIntact', status: 'False' });
  const [, time = ''] = /--as-of=(\S+)/.exec(await status()) ?? [];

  expect(await terminal().type(`kubectl openbao restore --as-of=${time} --yes --wait`)).toMatchObject({
    code: 0,
  });
  expect(await bao().secret('greeting')).toBe('before the attack');

  await s3().empty(bucket);
  await loseVolume({ asOf: time });
  await drill(terminal(), 'The bucket is emptied, and the data is lost', {
    verify: () => expectBack('before the attack'),
  });
}, 600_000);

test('DRILL-8: the bucket is emptied, and a new backup has the secret', async () => {
  await bao().setSecret('greeting', 'refilled');
  await backUp();
  await s3().empty(bucket);
  await terminal().type('kubectl openbao doctor');
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False', reason: 'BackupMissing' });
  expect(await status()).toContain('kubectl openbao backup bao');

  await drill(terminal(), 'The bucket is emptied', {
    verify: (output) => expectInBackup(output, 'refilled'),
  });
});

test('DRILL-15, INIT-6: provider and volumes are lost, the copy brings the data back, and status says that it may be old', async () => {
  const { spec } = await bao().until('is there', () => true);
  const copies = [{ name: 'offsite', target: (await azure().backupFrom(space())).target }];
  await bao().change({ backup: { ...(spec as SpecInput).backup, copies } } as SpecInput);
  await bao().setSecret('greeting', 'survived');
  const key = await backUp();
  await bao().until('has copied it', ({ backup }) => backup?.copies?.[0]?.latest?.key === key);
  await bao().request('DELETE', 'secret/greeting');
  await s3().cutOff(bucket);

  expect(await terminal().type('kubectl openbao restore --copy=offsite --yes --wait')).toMatchObject({
    code: 0,
  });
  expect(await bao().secret('greeting')).toBe('survived');

  await loseVolume({ copy: 'offsite' });
  await drill(terminal(), 'The provider is gone, and the data is lost', {
    verify: () => expectBack('survived'),
  });

  // The doubt outlasts the search, the restore and `initFrom.source`.
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  const conditions = (await bao().until('is there', () => true)).status?.conditions;
  const doubt = new RegExp(`may not be the latest.*s3://${bucket}.* could not be checked for later backups`);
  expect(conditions?.find(({ type }) => type === 'Initialized')?.message).toMatch(doubt);
  expect((await status()).replaceAll(/\s+/g, ' ')).toMatch(doubt);
}, 600_000);

test('DRILL-9: the provider is gone, and a backup in another bucket has the secret', async () => {
  await bao().setSecret('greeting', 'moved');
  await terminal().type('kubectl openbao doctor');
  const { apiVersion, kind, spec } = await bao().until('is there', () => true);
  const { target } = await azure().backupFrom(space());
  const moved = { ...(spec as SpecInput), backup: { ...(spec as SpecInput).backup, target } };
  const manifest = { apiVersion, kind, metadata: { name: 'bao' }, spec: moved };
  await writeFile(join(terminal().folder, 'bao.yaml'), JSON.stringify(manifest));

  await drill(terminal(), 'The provider is gone', { verify: (output) => expectInBackup(output, 'moved') });
});
