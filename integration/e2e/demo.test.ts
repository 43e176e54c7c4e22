import { expect, test } from '@jest/globals';
import { LOSS_AND_RESTORE, play, shellIn } from '../../scripts/demo/story.ts';
import { ensureCluster } from '../../scripts/kind.ts';
import { shared } from '../servers/shared.ts';
import { TestNamespace } from './harness/namespace.ts';

const space = shared(() => TestNamespace.create('demo'));

test('the commands of `make demo` lose a cluster with its volumes, and read its secret again', async () => {
  await using shell = await shellIn(await ensureCluster(), space().name);
  expect(await play(LOSS_AND_RESTORE, shell)).toBe('hello from the backup');
  expect(await shell('kubectl get openbaorestore bao-init --output=jsonpath={.status.phase}')).toBe('Completed');
}, 1_200_000);
