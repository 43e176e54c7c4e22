import { execFile } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { bundlePrograms } from '../../scripts/bundle.ts';
import { type ClusterManifest, merge } from '../../src/api/testing/examples.ts';
import { Secret } from '../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../src/model/clusters.ts';
import { copyProgram } from '../servers/program.ts';
import { shared } from '../servers/shared.ts';
import { CPU_SHARE } from './harness/cpu-share.ts';
import { untilCondition } from './harness/managed.ts';
import { TestNamespace } from './harness/namespace.ts';
import { StoreInCluster } from './harness/stores/store.ts';

/** As OpenShift assigns them: a user that no image knows, and the group root. */
const IDS = { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 };

const space = shared(() => TestNamespace.create('shortest'));
const s3 = shared(() => StoreInCluster.open('s3'));
/** A folder with the plugin and the real bao. */
const tools = shared(async () => {
  const folder = await mkdtempDisposable(join(tmpdir(), 'shortest-'));
  await bundlePrograms(join(folder.path, 'programs'), 'kubectl-openbao');
  const script = `#!/bin/sh\nexec "${process.execPath}" "${folder.path}/programs/kubectl-openbao.mjs" "$@"\n`;
  await writeFile(join(folder.path, 'kubectl-openbao'), script, { mode: 0o755 });
  await copyProgram('bao', folder.path);
  return folder;
});

/** Runs `kubectl openbao` for a user whose variables are about another server, with a script as its input. */
function plugin(args: readonly string[], script = ''): Promise<{ code: number; stdout: string; stderr: string }> {
  const { path } = tools();
  const env = {
    KUBECONFIG: process.env.KUBECONFIG,
    PATH: `${path}${delimiter}${process.env.PATH ?? ''}`,
    HOME: path,
    SHELL: 'sh',
    VAULT_ADDR: 'https://localhost:1',
    BAO_NAMESPACE: 'other',
  };
  const [command = '', ...rest] = args;
  return new Promise((resolve) => {
    const all = ['openbao', command, `--namespace=${space().name}`, ...rest];
    execFile('kubectl', all, { env }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr }),
    ).stdin?.end(script);
  });
}

/** Lets the operator reconcile now, instead of within a minute. */
const poke = () => space().kubectl('annotate', '--overwrite', 'obc/bao', `poked=${Date.now()}`);

test('the shortest manifest leads to a verified backup, under a high user ID with group 0', async () => {
  const sample = await readFile(join(import.meta.dirname, '../../docs/samples/quickstart.yaml'), 'utf8');
  expect(sample.split('\n').filter((line) => /^[^#]/.test(line))).toHaveLength(7);
  const { target } = await s3().backupFrom(space());
  const spec = { replicas: 1, resources: CPU_SHARE, podSecurityContext: IDS, backup: { target } };
  await space().applyText(JSON.stringify(merge(parse(sample) as ClusterManifest, { spec })));
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });

  expect(await s3().objects(target.bucket)).toContainEqual(
    expect.objectContaining({ key: expect.stringMatching(/\.snap\.json$/) }),
  );
  expect(await space().kubectl('exec', 'bao-0', '--', 'sh', '-c', 'echo $(id -u):$(id -g)')).toBe('1000680000:0');
  const path = '{range .items[*]}{.spec.securityContext.runAsUser}:{.spec.securityContext.runAsGroup} {end}';
  const pods = await space().kubectl('get', 'pods', `--output=jsonpath=${path}`);
  expect(pods.trim().split(' ')).toEqual(Array.from({ length: 4 }, () => '1000680000:0'));
}, 300_000);

test('login gives a shell what bao needs, although the Secret was deleted before its first use', async () => {
  await space().kubectl('delete', 'secret', 'bao-admin');
  await poke();
  await space().until(Secret, 'bao-admin', 'is back', () => true);
  const script = `set -e
    bao secrets enable -path=secret kv >&2
    bao write secret/greeting value=hello >&2
    bao read -field=value secret/greeting
    exit 7`;
  expect(await plugin(['login'], script)).toMatchObject({ code: 7, stdout: 'hello' });
});

test('recover needs no rehearsal to be turned on', async () => {
  expect(await plugin(['backup', '--wait'])).toMatchObject({ code: 0 });
  const script = `set -e
    bao delete secret/greeting >&2
    kubectl openbao recover --namespace=${space().name} --yes secret/greeting >&2
    bao read -field=value secret/greeting`;
  expect(await plugin(['login', 'bao', '--', 'sh', '-c', script])).toMatchObject({
    code: 0,
    stdout: 'hello',
  });
}, 300_000);

test("AUTH-6: backups need no auth/jwt, and an administrator's token brings back purged policies", async () => {
  const purge = `set -e
    bao auth enable jwt
    for name in $(bao policy list | grep ^openbao-operator); do bao policy delete $name; done`;
  expect(await plugin(['login'], purge)).toMatchObject({ code: 0 });
  // A change of the spec has the operator log in now, instead of within ten minutes.
  const spec = { backup: { timeZone: 'UTC' } };
  await space().client.patch(OpenBaoClusters, { namespace: space().name, name: 'bao' }, { spec });
  await untilCondition(space(), 'bao', { type: 'OperatorAccess', status: 'False', reason: 'RightsMissing' });

  const give = `bao token create -orphan -ttl=1h -field=token |
    kubectl create secret generic bao-admin-token --from-file=token=/dev/stdin --namespace=${space().name}`;
  expect(await plugin(['login'], give)).toMatchObject({ code: 0 });
  await untilCondition(space(), 'bao', { type: 'OperatorAccess', status: 'True' });
  expect(await plugin(['backup', '--wait'])).toMatchObject({ code: 0 });
}, 300_000);

test('a replaced password is never reset, and a selfInit that comes too late is reported', async () => {
  const write = ['bao', 'write', 'auth/userpass/users/admin/password', 'password=replaced'];
  expect(await plugin(['login', '--', ...write])).toMatchObject({ code: 0 });
  expect((await plugin(['login', '--', 'true'])).stderr).toContain('refuses the password in Secret bao-admin');
  await space().kubectl('delete', 'secret', 'bao-admin');

  const requests = [{ name: 'late', operation: 'update', path: 'sys/mounts/late', secretEngine: { type: 'kv' } }];
  const spec = { selfInit: { requests }, backup: { jwtAuthRole: 'backup' } };
  await space().client.patch(OpenBaoClusters, { namespace: space().name, name: 'bao' }, { spec });
  const { message } = await untilCondition(space(), 'bao', { type: 'SelfInitApplied', status: 'False' });
  expect(message).toContain('spec.selfInit.requests, late: no effect');

  expect(await space().client.get(Secret, { namespace: space().name, name: 'bao-admin' })).toBeUndefined();
  const script = `export BAO_TOKEN=$(bao login -token-only -method=userpass username=admin password=replaced)
    bao policy list`;
  const { code, stdout } = await plugin(['login'], script);
  expect({ code, policies: stdout.split('\n') }).toEqual({
    code: 0,
    policies: expect.arrayContaining(['admin']),
  });
  expect(stdout).not.toContain('first-login');
});

test('the address of the shell outlives the pod of the member', async () => {
  const script = `set -e
    bao status
    kubectl delete --namespace=${space().name} pod/bao-0
    kubectl wait --namespace=${space().name} --for=create pod/bao-0
    kubectl wait --namespace=${space().name} --for=condition=Ready pod/bao-0 --timeout=2m
    bao status`;
  const { code, stderr } = await plugin(['login', '--connect-only'], script);
  expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining('Not logged in') });
}, 300_000);
