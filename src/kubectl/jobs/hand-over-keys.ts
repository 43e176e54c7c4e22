/** Hands unseal keys to the Job of a partial restore. They pass through no object of Kubernetes and no command line. */
import { TYPED_KEYS } from '../../api/typed-keys.ts';
import type { UnsealKeySource } from '../../api/unseal-keys.ts';
import { Failure } from '../../base/failure.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import { JOB_UID, podOf } from '../../health/job-outcome.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import { isOwnedBy, type KubeObject, type Stored } from '../../kube/object.ts';
import type { Access } from '../connection/access.ts';
import { kubectlError, runKubectl } from '../connection/kubectl.ts';

const [REQUEST, KEYS] = [TYPED_KEYS.request, TYPED_KEYS.keys].map((file) => `'${TYPED_KEYS.folder}/${file}'`);

/** Prints the request once it is there. It ends with its container. */
const READ_REQUEST =
  `const wait = setInterval(() => { if (!fs.existsSync(${REQUEST})) return; ` +
  `clearInterval(wait); console.log(fs.readFileSync(${REQUEST}, 'utf8')); }, 200)`;
const WRITE_KEYS = `fs.writeFileSync(${KEYS} + '.new', fs.readFileSync(0)); fs.renameSync(${KEYS} + '.new', ${KEYS})`;

/** Looks whether a Job of a restore runs, and gives its pod the keys if that asks for them. */
export type KeyHandOver = (restore: Stored<KubeObject>, job: string, signal: AbortSignal) => Promise<void>;

/** A {@link KeyHandOver} that serves each pod once. */
export function keyHandOver(access: Pick<Access, 'client' | 'flags'>, unsealKeys: UnsealKeySource): KeyHandOver {
  const served = new Set<string>();
  return async (restore, name, signal) => {
    const pod = await runningPod(access, restore, name, signal);
    if (pod === undefined || served.has(pod.metadata.uid)) return;
    const exec = (script: string, input: string) => {
      const target = ['exec', pod.metadata.name, '--stdin', `--container=${EXECUTOR}`, ...access.flags];
      return runKubectl([...target, '--', '/app/node', '--eval', script], signal, input);
    };
    const request = await exec(READ_REQUEST, '');
    const threshold = Number.parseInt(request.output);
    // A run that needs no keys, or fails before it does, ends without asking.
    if (Number.isNaN(threshold)) {
      requireAllowed(request.errors);
      return;
    }
    const given = await unsealKeys(threshold);
    const written = await exec(WRITE_KEYS, given?.keys.join('\n') ?? '');
    if (written.code === 0) served.add(pod.metadata.uid);
  };
}

async function runningPod(
  { client }: Pick<Access, 'client'>,
  restore: Stored<KubeObject>,
  name: string,
  signal: AbortSignal,
): Promise<Stored<Pod> | undefined> {
  const { namespace } = restore.metadata;
  const job = await client.get(Job, { namespace, name }, signal);
  if (job === undefined || !isOwnedBy(restore, job)) return undefined;
  const pods = await client.list(Pod, { namespace, labels: `${JOB_UID}=${job.metadata.uid}` }, signal);
  const pod = podOf(job, pods);
  return pod?.status?.phase === 'Running' ? pod : undefined;
}

function requireAllowed(errors: string): void {
  if (!/forbidden/i.test(errors)) return;
  throw new Failure('config', `the unseal keys could not be handed to the Job: ${kubectlError(errors)}`, {
    hint: 'Check that you may create pods/exec in this namespace, or use --unseal-keys-secret.',
  });
}
