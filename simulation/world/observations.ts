import type { Files } from '../machine/files.ts';
import type { SimulatedProcess } from '../machine/process.ts';
import type { AppliedRestore } from '../openbao/openbao.ts';
import type { Server } from '../openbao/server.ts';
import type { BucketChange } from '../store/bucket.ts';

/** What a report lists as lost. */
interface Losses {
  readonly losses?: readonly { readonly engine?: string; readonly backup?: string; readonly until?: string }[];
  readonly moreLosses?: number;
}

/** The fields of an executor's report that people and checkers read. */
export interface Report {
  readonly failure?: { readonly code: string };
  readonly backup?: { readonly key: string };
  readonly verified?: { readonly key: string; readonly discarded?: object };
  readonly recovered?: { readonly key: string };
  readonly held?: Losses & { readonly key: string };
  readonly keptLosses?: Losses;
  readonly [field: string]: unknown;
}

/** A process that has ended. */
export interface Run {
  readonly program: 'executor' | 'plugin' | 'operator';
  readonly process: SimulatedProcess;
  readonly args: readonly string[];
  readonly exitCode: number;
  /** What it has printed or saved as JSON. */
  readonly report: Report | undefined;
  /** The URLs that it has called. */
  readonly notified: readonly ('success' | 'failure')[];
  readonly files: Files;
}

/** One type of {@link Observation}. */
export type Observed<Type extends Observation['type']> = Observation & { readonly type: Type };

/** What happens in a world, at the moment at which it happens. */
export type Observation =
  | { readonly type: 'run'; readonly run: Run }
  | {
      readonly type: 'snapshot';
      readonly server: Server;
      readonly archive: Buffer;
      readonly by: SimulatedProcess;
    }
  | { readonly type: 'restore'; readonly restore: AppliedRestore; readonly isPartial: boolean }
  /** `by` is undefined for a change by the store itself, or by a person. */
  | {
      readonly type: 'object';
      readonly bucket: string;
      readonly change: BucketChange;
      readonly by: SimulatedProcess | undefined;
    }
  /** A write to Kubernetes by one of our programs. */
  | {
      readonly type: 'request';
      readonly method: string;
      readonly path: string;
      readonly by: SimulatedProcess;
    }
  | { readonly type: 'crash'; readonly error: unknown };
