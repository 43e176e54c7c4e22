import { messageOf } from '../../src/base/failure.ts';
import { Pod } from '../../src/kube/kinds.ts';
import { PROGRAM_COPIER } from '../../src/model/sandbox-programs.ts';
import type { ApiServer } from '../kubernetes/api-server.ts';
import type { Container, ContainerStart } from '../kubernetes/kubelet/runtime.ts';
import { KILLED, type Launch } from '../machine/process.ts';
import { readConfiguration } from '../openbao/configuration.ts';
import type { Disk } from '../openbao/disk.ts';
import type { Server } from '../openbao/server.ts';
import type { World } from './world.ts';

const tagOf = ({ spec }: { readonly spec: { readonly image?: string | undefined } }): string =>
  spec.image?.split(/[:@]/)[1] ?? '';

/** Runs `bao server` on a disk. Like the real one, it labels its own pod, and a killed one leaves its labels. */
export function startMember({ openbao }: World, api: ApiServer, start: ContainerStart, disk: Disk): Container {
  const { pod, spec, env, files, exited, setReady } = start;
  const path = spec.command?.at(-1)?.replace('-config=', '') ?? '';
  const writable = (spec.volumeMounts ?? [])
    .filter(({ readOnly }) => readOnly !== true)
    .map(({ mountPath }) => mountPath);
  let server: Server;
  try {
    server = openbao.start({ ...readConfiguration(files, path, env, writable), version: tagOf(start) }, disk);
  } catch (error) {
    exited(1);
    return { start, terminate: () => undefined, kill: () => undefined, log: () => messageOf(error) };
  }
  let reported = '';
  server.onChange = () => {
    const labels = {
      'openbao-initialized': String(disk.replica !== undefined),
      'openbao-sealed': String(server.replica === undefined),
      'openbao-active': String(server.isLeader || server.claimsLead),
      'openbao-version': server.settings.version,
    };
    if (reported === Object.values(labels).join() || api.get(Pod, pod.metadata)?.metadata.uid !== pod.metadata.uid)
      return;
    reported = Object.values(labels).join();
    api.patch(Pod, pod.metadata, { metadata: { labels } }, { manager: 'bao' });
    setReady(server.replica !== undefined);
  };
  server.onChange();
  const stop = (isOrderly: boolean): void => {
    if (server.isStopped) return;
    openbao.stop(server, isOrderly);
    if (isOrderly) server.onChange();
    exited(isOrderly ? 0 : KILLED);
  };
  return { start, terminate: () => stop(true), kill: () => stop(false), log: () => '' };
}

/** How the executor is started in a container. */
export function launchIn(start: ContainerStart, launch: Partial<Launch>): Launch {
  const { pod, spec, env, files } = start;
  for (const { mountPath } of spec.volumeMounts ?? []) files.mkdirSync(mountPath, { recursive: true });
  const copier = pod.spec?.initContainers?.find(({ name }) => name === PROGRAM_COPIER);
  const serverVersion = copier && tagOf({ spec: copier });
  return { owner: 'production', args: spec.args ?? [], env, files, serverVersion, ...launch };
}

/** Runs the container of a Job. One with a command of its own only waits for `kubectl exec`. */
export function startJob(world: World, start: ContainerStart, launch: Partial<Launch>): Container {
  start.setReady(true);
  if (start.spec.command !== undefined) {
    const stop = (): void => start.exited(0);
    return { start, terminate: stop, kill: stop, log: () => '' };
  }
  const process = world.start('executor', launchIn(start, launch));
  process.onEnd(() => start.exited(process.exitCode ?? 0));
  return {
    start,
    terminate: () => process.signal('SIGTERM'),
    kill: () => process.end(KILLED),
    log: () => process.stderr + process.stdout,
  };
}
