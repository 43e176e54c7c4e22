import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { ClusterSpec } from '../../src/api/cluster/spec.ts';
import { auditDevicesOf } from '../../src/api/configured-audit.ts';
import { auditMisfits, setUpOfSpec } from '../../src/model/audit-fit.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const device = (path: string, options: object) => ({ type: 'file', path, description: 'ours', options });
const MAIN = device('main', { file_path: '/tmp/audit.log', hmac_accessor: 'false' });
const specOf = (...audit: object[]) => ({ configuration: { audit } }) as unknown as ClusterSpec;

const folder = shared(() => Folder.start());
let harness: ExecutorHarness;
let sealFile: string;

/** A server whose backup has a configured device, and a local one from the API. */
const source = shared(async () => {
  const openbao = await OpenBaoServer.start({
    config: { audit: [MAIN], unsafe_allow_api_audit_creation: true },
  });
  const options = { file_path: '/tmp/api.log', note: 's3cret' };
  await openbao.write('sys/audit/api', { type: 'file', local: true, options });
  harness = await ExecutorHarness.on(openbao, folder());
  expect(await harness.run(['backup'])).toMatchObject({ exitCode: 0 });
  const seal = { static: { current_key_id: 'test-key', current_key: openbao.sealKey } };
  const file = join(folder().address, 'seal.json');
  await writeFile(file, JSON.stringify({ seal: [seal] }));
  sealFile = `--seal-file=${file}`;
  return openbao;
});

async function dryRun(...args: string[]) {
  return harness.run(['restore', '--dry-run', ...args], { token: await source().adminToken() });
}

test('AUDIT-3: with the seal, the plan of a restore lists the devices, and none of their options', async () => {
  const { stdout, report } = await dryRun(sealFile);
  expect(stdout).toContain('main/ (/tmp/audit.log)');
  expect(stdout).toContain('api/ (/tmp/api.log), enabled through the API');
  expect(report?.auditDevices).toEqual([
    ...auditDevicesOf(specOf(MAIN)),
    { path: 'api', type: 'file', file: '/tmp/api.log', digest: expect.any(String), isFromApi: true },
  ]);
  expect(stdout + JSON.stringify(report)).not.toContain('s3cret');
});

test('AUDIT-3: without keys, the plan says that there are devices, and how to see them', async () => {
  const { stdout } = await dryRun();
  expect(stdout.replace(/\s+/g, ' ')).toMatch(/has audit devices, which were not read\..* add --seal-file/);
  expect((await harness.run(['verify'])).report?.verified?.hasAuditDevices).toBe(true);
});

test('a backup whose devices were removed shows that without a key', async () => {
  await using openbao = await OpenBaoServer.start({ config: { unsafe_allow_api_audit_creation: true } });
  await openbao.write('sys/audit/a', { type: 'file', options: { path: 'stdout' } });
  const own = await ExecutorHarness.on(openbao, folder());
  const hasDevices = async () => {
    await own.run(['backup']);
    return (await own.run(['verify'])).report?.verified?.hasAuditDevices;
  };
  expect(await hasDevices()).toBe(true);
  await openbao.request('DELETE', 'sys/audit/a');
  expect(await hasDevices()).toBe(false);
});

test.each([
  ['a renamed device', device('main-2', { file_path: 'stdout' }), []],
  ['other settings', device('main', { file_path: '/tmp/audit.log' }), ['OtherSettings']],
  ['the name of a device from the API', device('api', { file_path: 'stdout' }), ['EnabledByApi']],
])('a server with %s leads with the backup exactly if the operator expects that', async (_what, own, reasons) => {
  const { auditDevices = [] } = (await harness.run(['read-audit-devices', sealFile])).report ?? {};
  const misfits = auditMisfits(auditDevices, setUpOfSpec(specOf(own), undefined));
  expect(misfits.map(({ reason }) => reason)).toEqual(reasons);
  await using openbao = await OpenBaoServer.start({ sealKey: source().sealKey, config: { audit: [own] } });
  const token = await openbao.adminToken();
  const { report } = await harness.with(openbao).run(['restore', '--test', '--wait=20s'], { token });
  expect(report?.failure?.code).toBe(reasons.length === 0 ? undefined : 'restore-unsettled');
  if (reasons.length > 0) expect(report?.failure?.hint).toContain('cannot set up the audit devices of the backup');
});
