import { afterAll, expect, test } from '@jest/globals';
import { decodeProtectedHeader } from 'jose';
import { run } from '../../../scripts/run.ts';
import { sleep } from '../../../src/base/time.ts';
import { shared } from '../../servers/shared.ts';
import { NamespaceAccess } from '../harness/access.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { operatorSpace, RELEASE } from '../harness/release.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('token-keys'));
const store = shared(() => StoreInCluster.open('s3'));

/** Gives the API server another key to sign tokens with, as an administrator would. It restarts for that. */
const ROTATE = `
set -eu
cd /etc/kubernetes/pki
name=sa-$(date +%s)
openssl genrsa -out $name.key 2048
openssl rsa -in $name.key -pubout -out $name.pub
sed -i "s#\\(.*--service-account-signing-key-file=\\).*#\\1$PWD/$name.key#
  0,/--service-account-key-file=/s#\\(.*--service-account-key-file=\\).*#&\\n\\1$PWD/$name.pub#" \
  ../manifests/kube-apiserver.yaml
`;

async function signingKey(): Promise<string | undefined> {
  const token = await space().kubectl('create', 'token', 'default');
  return decodeProtectedHeader(token).kid;
}

/** Stops the operator, or starts it. */
async function scale(replicas: number): Promise<void> {
  await using operator = await operatorSpace();
  await operator.kubectl('scale', `deployment/${RELEASE.name}`, `--replicas=${replicas}`);
}

afterAll(() => scale(1));

// CoreDNS takes 30 s to reconnect to the API server, so the next test would not resolve its buckets.
afterAll(async () => {
  await using system = await NamespaceAccess.to('kube-system');
  await system.kubectl('rollout', 'restart', 'deployment/coredns');
  await system.kubectl('rollout', 'status', 'deployment/coredns', '--timeout=60s');
});

test('backups continue after Kubernetes got a new signing key while the operator was away', async () => {
  const backup = await store().backupFrom(space());
  await using bao = await ManagedCluster.start(space(), 'bao', { backup });
  const backUp = async (name: string): Promise<Awaited<ReturnType<typeof endOf>>> => {
    await space().kubectl('create', 'job', '--from=cronjob/bao-backup', name);
    return endOf(space(), name);
  };
  expect(await backUp('before')).toMatchObject({ succeeded: true });

  const { status } = await bao.until('knows the keys of Kubernetes', ({ tokenKeys }) => tokenKeys !== undefined);
  const known = status?.tokenKeys?.length ?? 0;

  await scale(0);
  const before = await signingKey();
  await run('docker', ['exec', 'openbao-operator-control-plane', 'sh', '-c', ROTATE]);
  while ((await signingKey().catch(() => before)) === before) await sleep(500);
  expect(await backUp('locked-out')).toMatchObject({ report: { failure: { code: 'login-refused' } } });

  await scale(1);
  await bao.until('knows the new key', ({ tokenKeys }) => (tokenKeys?.length ?? 0) > known);
  expect(await backUp('after')).toMatchObject({ succeeded: true });
});
