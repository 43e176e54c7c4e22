import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../../../scripts/run.ts';
import { messageOf } from '../../../src/base/failure.ts';

/** Everything that helps to understand a failure and contains no Secrets. */
const OBJECTS = 'all,configmaps,persistentvolumeclaims,serviceaccounts,endpointslices,poddisruptionbudgets';

/**
 * Writes the objects, events and logs of a namespace to a new folder, and returns its path. Errors are written in place
 * of the output, so that they do not hide the test failure.
 */
export async function keepEvidence(namespace: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), `${namespace}-`));
  const kubectl = (...args: readonly string[]): Promise<string> =>
    run('kubectl', [`--namespace=${namespace}`, ...args]).catch(messageOf);
  const write = async (file: string, ...args: readonly string[]): Promise<void> =>
    writeFile(join(folder, file), `${await kubectl(...args)}\n`);

  const ours = await kubectl('api-resources', '--api-group=openbao.org', '--output=name');
  const kinds = [OBJECTS, ...ours.split('\n')].filter((kind) => kind !== '').join();
  await write('objects.txt', 'get', kinds, '--output=wide');
  await write('objects.yaml', 'get', kinds, '--output=yaml');
  await write('events.txt', 'events');
  const pods = await kubectl('get', 'pods', '--output=jsonpath={.items[*].metadata.name}');
  for (const pod of pods.split(' ').filter((name) => name !== '')) {
    await write(`${pod}.log`, 'logs', pod, '--all-containers', '--prefix', '--timestamps');
  }
  return folder;
}
