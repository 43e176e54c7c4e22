/** The commands of upgrading.md. disruption/helm.test.ts upgrades the operator itself. */
import { expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { shared } from '../../servers/shared.ts';
import { untilCondition } from '../harness/managed.ts';
import { typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const PAGE = 'docs/start/upgrading.md';
const examples = examplesFor(import.meta.filename);

const space = shared(() => TestNamespace.create('upgrading'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));

const typeNext = (section: string): Promise<string> =>
  typeExample(terminal(), space().name, examples.take(PAGE, section));

test('a cluster with a pinned executor backs up, and the patch removes the pin', async () => {
  const { target } = await store().backupFrom(space());
  await space().applyText(
    JSON.stringify({
      apiVersion: 'openbao.org/v1alpha1',
      kind: 'OpenBaoCluster',
      metadata: { name: 'bao' },
      spec: { replicas: 1, backup: { target, executorImage: APP_IMAGES['backup-executor'] } },
    }),
  );
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await typeNext('In Kubernetes');
  await typeNext('Pinned executors');
  expect(await space().kubectl('get', 'obc', 'bao', '--output=jsonpath={.spec.backup}')).not.toContain('executorImage');
});

test('all examples are typed', () => {
  expect(examples.left()).toEqual([]);
});
