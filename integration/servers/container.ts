import { GenericContainer, getContainerRuntimeClient, type StartedTestContainer, Wait } from 'testcontainers';
import { ownerLabel } from '../../scripts/orphans.ts';
import { withTimeout } from '../../src/base/time.ts';

/** The readiness check of a server. */
export interface Readiness {
  readonly path: string;
  readonly tls: boolean;
  /** 200 unless given. */
  readonly statuses?: readonly number[];
}

/** A container whose `port` is published, and which counts as started once the readiness check passes. */
export function container(image: string, port: number, readiness: Readiness): GenericContainer {
  return prepare(new GenericContainer(image).withExposedPorts(port), port, readiness);
}

/** Gives a container our label; it counts as started once the readiness check passes. */
export function prepare<T extends GenericContainer>(made: T, port: number, readiness: Readiness): T {
  const { path, tls, statuses = [200] } = readiness;
  const wait = Wait.forHttp(path, port, { abortOnContainerExit: true })
    .forStatusCodeMatching((status) => statuses.includes(status))
    .withReadTimeout(250);
  return made
    .withLabels(ownerLabel)
    .withWaitStrategy(tls ? wait.usingTls().allowInsecure() : wait)
    .withStartupTimeout(90_000);
}

/** Where a port of a container is reached from this machine, without a slash at the end. */
export function publishedAddress(started: StartedTestContainer, port: number, tls: boolean): string {
  return `${tls ? 'https' : 'http'}://127.0.0.1:${started.getMappedPort(port)}`;
}

/** Files to put into a container before it starts, from their texts by path. */
export function copies(files: Readonly<Record<string, string>>): { target: string; content: string }[] {
  return Object.entries(files).map(([target, content]) => ({ target, content }));
}

/** Sends a signal to a container's process and waits until it has ended. */
export async function signalAndWait(started: StartedTestContainer, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
  const client = await getContainerRuntimeClient();
  const handle = client.container.getById(started.getId());
  const ended: Promise<unknown> = handle.wait();
  await Promise.all([
    handle.kill({ signal }),
    withTimeout(ended, 60_000, () => new Error(`${started.getName()} did not end within 60 s of ${signal}`)),
  ]);
}
