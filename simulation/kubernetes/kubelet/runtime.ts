import type { Pod } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import type { Files } from '../../machine/files.ts';
import type { ContainerSpec } from './container-input.ts';

/** What the kubelet starts a container with. */
export interface ContainerStart {
  readonly pod: Stored<Pod>;
  readonly spec: ContainerSpec;
  readonly env: Readonly<Record<string, string>>;
  readonly files: Files;
  /** The name of the PersistentVolume that it mounts, if any. */
  readonly volume: string | undefined;
  /** Reports the result of its readiness probe. */
  readonly setReady: (isReady: boolean) => void;
  /** Reports that its program has ended. */
  readonly exited: (code: number) => void;
}

/** A container that runs, or has run. */
export interface Container {
  readonly start: ContainerStart;
  /** Sends SIGTERM. */
  readonly terminate: () => void;
  /** Ends it at once. */
  readonly kill: () => void;
  /** What it has printed. */
  readonly log: () => string;
}

/** Starts the program of an image. */
export type Runtime = (start: ContainerStart) => Container;
