import { SERVER } from '../../model/server-pod.ts';
import type { Access } from './access.ts';
import { runKubectl } from './kubectl.ts';

/** Runs a command in OpenBao's container of a pod. */
export type Exec = (pod: string, command: readonly string[], signal: AbortSignal) => ReturnType<typeof runKubectl>;

/** An {@link Exec} through `kubectl exec`. */
export function kubectlExec({ flags }: Pick<Access, 'flags'>): Exec {
  return (pod, command, signal) =>
    runKubectl(['exec', pod, `--container=${SERVER}`, ...flags, '--', ...command], signal);
}
