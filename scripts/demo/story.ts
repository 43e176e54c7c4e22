import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Cluster } from '../kind.ts';
import { step } from '../progress.ts';
import { run } from '../run.ts';

/** What the sample keeps in the secret that is lost and restored. */
export const SECRET = 'hello from the backup';

/** A heading, and the commands that a user would type for it. */
export type Chapter = readonly [what: string, ...commands: string[]];

/** From an installed operator to the restored secret, which the last command prints. */
export function lossAndRestore(namespace: string): Chapter[] {
  return [
    [
      'Start an OpenBao of three members with a secret in it, and a bucket',
      `sed 's/:default:/:${namespace}:/' docs/samples/quickstart.yaml | kubectl apply --filename -`,
      'kubectl wait --for=condition=Ready pod/seaweedfs openbaocluster/bao --timeout=10m',
    ],
    [
      'Wait for a verified backup',
      'kubectl wait --for=condition=BackupHealthy openbaocluster/bao --timeout=10m',
    ],
    [
      'Lose the cluster with its volumes; the bucket and the seal key are left',
      'kubectl delete openbaocluster bao',
      'kubectl delete pvc --selector=app.kubernetes.io/instance=bao',
    ],
    [
      'Restore the backup into a new one',
      "kubectl get secret bao-unseal-key --output=yaml | sed 's/bao-unseal/copy-unseal/' | kubectl apply -f - -f docs/samples/restore.yaml",
      'kubectl wait --for=condition=Complete openbaorestore/copy --timeout=10m',
    ],
    [
      'Log in to it, and read the secret',
      "kubectl exec copy-0 -- sh -c 'export BAO_CACERT=/openbao/tls/ca.crt; " +
        'export BAO_TOKEN=$(bao login -token-only -method=userpass username=admin password=only-for-trying); ' +
        "bao read -field=value secret/greeting'",
    ],
  ];
}

/** Runs a command line in the checkout, and returns what it printed. */
export type Shell = ((command: string) => Promise<string>) & AsyncDisposable;

/** A shell whose kubectl and helm work in one namespace of a cluster. The cluster's kubeconfig stays as it is. */
export async function shellIn({ kubeconfig, kubectl }: Cluster, namespace: string): Promise<Shell> {
  const folder = await mkdtemp(join(tmpdir(), 'demo-'));
  const env = {
    KUBECONFIG: join(folder, 'kubeconfig'),
    PATH: `${dirname(kubectl)}:${process.env.PATH ?? ''}`,
  };
  await copyFile(kubeconfig, env.KUBECONFIG);
  await run(kubectl, ['config', 'set-context', '--current', `--namespace=${namespace}`], { env });
  const cwd = join(import.meta.dirname, '../..');
  const shell = (command: string): Promise<string> =>
    run('bash', ['-o', 'pipefail', '-c', command], { env, cwd });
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
