import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../simulation/kubernetes/api-fixture.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { restoreCommand } from './restore.ts';

/** The lines about deleting that a command logs when it joins a partial restore which then reaches a phase. */
async function adviceOf(token: string, keys: string, phase: string, ...flags: string[]): Promise<string[]> {
  const kube = new ApiFixture();
  const backup = { tokenSecretRef: { name: 'of-backups' }, target: { bucket: 'backups' } };
  kube.put(OpenBaoClusters, {
    metadata: { name: 'bao', generation: 1 },
    spec: { external: { addresses: ['https://bao:8200'] }, backup },
    status: { observedGeneration: 1 },
  });
  const spec = { cluster: 'bao', partial: { onlyMissing: true }, tokenSecretRef: { name: token } };
  const { metadata } = kube.put(OpenBaoRestores, { metadata: { name: 'first' }, spec });
  kube.beforeRequest = ({ verb, kind }) => {
    if (verb === 'get' && kind === OpenBaoRestores.kind) kube.api.patchStatus(OpenBaoRestores, metadata, { phase });
  };
  const logged: string[] = [];
  const context = {
    process: { env: {} },
    connect: () => Promise.resolve({ client: kube.client, namespace: 'team', typed: ['--context=east'] }),
    log: (text: unknown) => logged.push(String(text).trim()),
    output: () => undefined,
    signal: new AbortController().signal,
  };
  const line = ['--only-missing', `--token-secret=${token}`, `--unseal-keys-secret=${keys}`, ...flags];
  await restoreCommand(context as never)
    .parseAsync(line, { from: 'user' })
    .catch(() => undefined);
  return logged.filter((text) => /delete (what|secret)/.test(text));
}

const deletion = (name: string): string => `kubectl delete secret ${name} --ignore-not-found --context=east`;

test.each(['Completed', 'Failed', 'Unknown'])(
  'after a restore that is %s, says to delete its Secrets',
  async (phase) => {
    expect(await adviceOf('login', 'keys', phase, '--wait')).toEqual([
      expect.stringMatching(/^Unless you restore again/),
      deletion('login'),
      deletion('keys'),
    ]);
  },
);

test('without --wait, says to delete a Secret only once the restore has ended', async () => {
  expect(await adviceOf('both', 'both', 'Pending')).toEqual([
    expect.stringMatching(/^Once .* ended/),
    deletion('both'),
  ]);
});

test('advises no deletion of a Secret that the cluster uses, or when the wait ends early', async () => {
  expect(await adviceOf('of-backups', 'of-backups', 'Completed', '--wait')).toEqual([]);
  expect(await adviceOf('login', 'keys', 'Pending', '--wait=1ms')).toEqual([]);
});
