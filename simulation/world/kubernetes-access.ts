import type { HttpRequest, HttpResponse } from '../../src/kube/http.ts';
import { Pod, Service } from '../../src/kube/kinds.ts';
import type { ContainerStart } from '../kubernetes/kubelet/runtime.ts';
import type { Kubernetes } from '../kubernetes/kubernetes.ts';
import { isTerminating } from '../kubernetes/objects.ts';
import { isWrite, respond } from '../kubernetes/rest.ts';
import { selectorOf } from '../kubernetes/selectors.ts';
import { contentOf } from '../machine/files.ts';
import type { SimulatedProcess } from '../machine/process.ts';
import type { Server } from '../openbao/server.ts';
import type { ChildResult } from '../programs/outside.ts';
import { launchIn } from './containers.ts';
import { NAMESPACE } from './site.ts';
import type { KubernetesAccess, World } from './world.ts';

const KUBECONFIG = {
  'current-context': 'production',
  contexts: [{ name: 'production', context: { cluster: 'production', user: 'admin', namespace: NAMESPACE } }],
  clusters: [{ name: 'production', cluster: { server: 'https://kubernetes.invalid' } }],
  users: [{ name: 'admin', user: {} }],
};
const SEAL_FOLDER = '/openbao/unseal';

/** How the programs of a world reach its Kubernetes: by the API, by `kubectl`, and by the names of Services. */
export class Access implements KubernetesAccess {
  readonly #world: World;
  readonly #kubernetes: Kubernetes;

  constructor(world: World, kubernetes: Kubernetes) {
    this.#world = world;
    this.#kubernetes = kubernetes;
  }

  respond(process: SimulatedProcess, request: HttpRequest): HttpResponse {
    const { clock } = this.#world;
    const response = respond(this.#kubernetes, request, {
      now: () => clock.now(),
      after: (time, then) => process.after(time, then, false),
      onEnd: (cleanUp) => process.onEnd(cleanUp),
    });
    if (!isWrite(request) || response.status >= 300) return response;
    this.#world.report({ type: 'request', method: request.method, path: request.url.pathname, by: process });
    process.wrote();
    return response;
  }

  kubectl([verb = '', pod = '', ...rest]: readonly string[], ended: (result: ChildResult) => void): void {
    if (verb === 'config') ended({ code: 0, stdout: JSON.stringify(KUBECONFIG), stderr: '' });
    else if (verb === 'exec') this.#exec(pod, rest.slice(rest.indexOf('--') + 1), ended);
    else if (verb === 'logs') ended(this.#logs(pod));
    else throw new Error(`the simulation lacks kubectl ${verb}`);
  }

  /** What `kubectl logs job/NAME` prints. */
  #logs(job: string): ChildResult {
    const labels = `batch.kubernetes.io/job-name=${job.replace('job/', '')}`;
    const pod = this.#kubernetes.api.list(Pod, { namespace: NAMESPACE, labels }).at(-1);
    if (pod === undefined) return { code: 1, stdout: '', stderr: 'error: no pods found' };
    return { code: 0, stdout: this.#kubernetes.logOf(pod.metadata), stderr: '' };
  }

  #exec(name: string, command: readonly string[], ended: (result: ChildResult) => void): void {
    const start = this.#kubernetes.kubelet.containerOf({ namespace: NAMESPACE, name })?.start;
    if (start === undefined) ended({ code: 1, stdout: '', stderr: 'error: container not found' });
    else if (command[0] === 'sh') ended(runScript(start, command.at(-1) ?? ''));
    else {
      const args = command.slice(command.findIndex((word) => word.endsWith('.mjs')) + 1);
      const process = this.#world.start('executor', launchIn(start, { args }));
      process.onEnd(() => ended({ code: process.exitCode ?? 0, stdout: process.stdout, stderr: process.stderr }));
    }
  }

  serverAt(host: string): Server | undefined {
    return this.serversBehind(host)[0];
  }

  /** The servers that the Service of a host name leads to. */
  serversBehind(host: string): Server[] {
    const { api, kubelet } = this.#kubernetes;
    const [name = '', namespace] = host.split('.');
    const { selector } = api.get(Service, { namespace, name })?.spec ?? {};
    if (selector === undefined) return [];
    return api
      .list(Pod, { namespace, labels: selectorOf(selector) })
      .filter((pod) => !isTerminating(pod) && pod.status?.containerStatuses?.[0]?.ready === true)
      .map(({ metadata }) => kubelet.containerOf(metadata)?.start.env.BAO_API_ADDR ?? '')
      .flatMap((address) => this.#world.openbao.raft.at(URL.parse(address)?.hostname ?? '') ?? []);
  }
}

/** Runs the one script that is known, which prints the seal keys of a member. There is no shell. */
function runScript({ files }: ContainerStart, script: string): ChildResult {
  if (!script.startsWith(`cd ${SEAL_FOLDER} `)) throw new Error(`the simulation lacks the script ${script}`);
  const names = files.readdirSync(SEAL_FOLDER) as string[];
  const lines = names.flatMap((name) => [`#${name}`, contentOf(files, `${SEAL_FOLDER}/${name}`)?.toString('base64')]);
  return { code: 0, stdout: `${lines.join('\n')}\n`, stderr: '' };
}
