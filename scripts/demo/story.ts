import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { sh } from '../../src/base/shell.ts';
import type { Cluster } from '../kind.ts';
import { step } from '../progress.ts';
import { run } from '../run.ts';

/** The value of the secret that is lost and restored. */
export const SECRET = 'hello from the backup';

/** A heading, and the commands that a user would type for it. */
export type Chapter = readonly [what: string, ...commands: string[]];

/** Points the sample to the store of `test-store.yaml`. */
const TEST_STORE = { target: { endpoint: 'http://seaweedfs:8333', usePathStyle: true } };

/** Runs commands in a member as the administrator of `bao`, so that this machine needs neither `bao` nor the plugin. */
function asAdmin(member: string, commands: string): string {
  return (
    "kubectl get secret bao-admin --output=go-template='{{.data.password | base64decode}}' | " +
    `kubectl exec --stdin ${member} -- sh -c 'export BAO_CACERT=/openbao/tls/ca.crt; ` +
    `export BAO_TOKEN=$(bao login -token-only -method=userpass username=admin password="$(cat)"); ${commands}'`
  );
}

/** Applies the README's manifest with the test store, and with these fields in its spec. */
function applyCluster(spec: object = {}): string {
  const patch = JSON.stringify({ spec: { ...spec, backup: TEST_STORE } });
  return (
    `kubectl patch --local --filename docs/samples/quickstart.yaml --type=merge --patch='${patch}' ` +
    '--output=yaml | kubectl apply --filename -'
  );
}

const KEY_FILE = '"$SAFE_PLACE/bao-seal-key.yaml"';

/** From an installed operator to the restored secret, which the last command prints. */
export const LOSS_AND_RESTORE: readonly Chapter[] = [
  [
    'Start a bucket',
    'kubectl apply --filename docs/samples/test-store.yaml',
    'kubectl wait --for=condition=Ready pod/seaweedfs --timeout=10m',
  ],
  [
    'Start an OpenBao of three members, and wait for its first verified backup',
    applyCluster(),
    'kubectl wait --for=condition=BackupHealthy openbaocluster/bao --timeout=10m',
  ],
  ['Save its seal key, without which no backup opens', `kubectl openbao seal-key save --file=${KEY_FILE}`],
  [
    'Write a secret, and back up again',
    asAdmin('bao-0', `bao secrets enable -path=secret kv && bao write secret/greeting value="${SECRET}"`),
    'kubectl create job --from=cronjob/bao-backup greeting',
    'kubectl wait --for=condition=Complete job/greeting --timeout=10m',
  ],
  [
    'Lose the cluster with its volumes and its seal key; the bucket, the key file and the password are left',
    'kubectl delete openbaocluster bao',
    'kubectl delete pvc --selector=app.kubernetes.io/instance=bao',
    'kubectl delete secret bao-unseal-key',
  ],
  [
    'Load the seal key, and create the cluster again from its latest backup',
    `kubectl openbao seal-key load ${KEY_FILE}`,
    applyCluster({ initFrom: {} }),
    'kubectl wait --for=condition=Ready openbaocluster/bao --timeout=10m',
  ],
  ['Log in to it, and read the secret', asAdmin('bao-0', 'bao read -field=value secret/greeting')],
];

/** Runs a command line in the checkout, and returns what it printed. */
export type Shell = ((command: string) => Promise<string>) & AsyncDisposable;

/** A shell whose kubectl, plugin and helm work in one namespace. The cluster's kubeconfig stays as it is. */
export async function shellIn({ kubeconfig, kubectl }: Cluster, namespace: string): Promise<Shell> {
  const folder = await mkdtemp(join(tmpdir(), 'demo-'));
  const env = {
    KUBECONFIG: join(folder, 'kubeconfig'),
    SAFE_PLACE: folder,
    PATH: `${folder}:${dirname(kubectl)}:${process.env.PATH ?? ''}`,
  };
  await copyFile(kubeconfig, env.KUBECONFIG);
  await run(kubectl, ['config', 'set-context', '--current', `--namespace=${namespace}`], { env });
  const cwd = join(import.meta.dirname, '../..');
  const plugin = sh`${process.execPath} ${join(cwd, 'src/main/kubectl-openbao.ts')}`;
  await writeFile(join(folder, 'kubectl-openbao'), `#!/bin/sh\nexec ${plugin} "$@"\n`, { mode: 0o755 });
  const shell = (command: string): Promise<string> => run('bash', ['-o', 'pipefail', '-c', command], { env, cwd });
  return Object.assign(shell, { [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) });
}

/** Shows and runs the commands, and returns what the last one printed. */
export async function play(chapters: readonly Chapter[], shell: Shell): Promise<string> {
  let last = '';
  for (const [what, ...commands] of chapters) {
    process.stderr.write(`\n${what}\n`);
    for (const command of commands) last = await step(`$ ${command}`, () => shell(command));
  }
  return last;
}
