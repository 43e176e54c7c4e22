import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { KubeEvent, PersistentVolumeClaim } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf } from '../../model/names.ts';
import { collectReport, writeReport } from './report.ts';

const metadata = (name: string, labels = {}) => ({
  name,
  namespace: 'prod',
  labels,
  creationTimestamp: '2026-12-18T09:00:00Z',
});

/** The report on the cluster `bao`. */
function reportOn(spec: object): Promise<Record<string, string>> {
  const kube = new ApiFixture('prod');
  kube.put(PersistentVolumeClaim, { metadata: metadata('data-bao-0', labelsOf('bao', 'server')) });
  for (const [index, name] of ['bao', 'bao-0', 'data-bao-0', 'shop-0'].entries()) {
    const regarding = { kind: 'Pod', name };
    kube.put(KubeEvent, { metadata: metadata(`event-${index}`), regarding, note: `about ${name}` });
  }
  return collectReport({
    access: { client: kube.client, namespace: 'prod', flags: [], typed: [] },
    cluster: kube.put(OpenBaoClusters, { metadata: metadata('bao'), spec }),
    operatorNamespace: 'openbao-system',
    version: '1.0.0',
    now: new Date('2026-12-18T09:30:00Z'),
    kubectl: () => Promise.resolve(''),
  });
}

test('has the events of its cluster, and not those of other programs in the namespace', async () => {
  const files = await reportOn({});
  const events = files['events.txt'] ?? '';
  expect(events.match(/about \S+/g)).toEqual(['about bao', 'about bao-0', 'about data-bao-0']);
});

test('has no logs of external servers, whose pods are unknown', async () => {
  expect(await reportOn({})).toHaveProperty(['members.log']);
  const files = await reportOn({ external: { addresses: ['http://openbao-internal:8200'] } });
  expect(files).not.toHaveProperty(['members.log']);
  expect(files).toHaveProperty(['backups.log']);
});

test('tar reads the archive, and a missing folder is reported', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'report-'));
  const files = { 'empty.log': '', 'block.txt': 'x'.repeat(512), 'status.txt': 'ü🔑\n'.repeat(100) };
  await writeReport(join(folder.path, 'report.tar.gz'), files);
  execFileSync('tar', ['-xzf', 'report.tar.gz'], { cwd: folder.path });
  for (const [name, text] of Object.entries(files))
    expect(readFileSync(join(folder.path, 'openbao-report', name), 'utf8')).toBe(text);
  await expect(writeReport(join(folder.path, 'nowhere/a'), files)).rejects.toMatchObject({
    code: 'config',
    hint: expect.stringContaining('--file'),
  });
});
