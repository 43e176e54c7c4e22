import type { ApiServer } from '../api-server.ts';

/** What a controller of Kubernetes works with. Each looks at all its objects whenever anything has changed. */
export interface ControllerContext {
  readonly api: ApiServer;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** Has the controllers run again at a time, in milliseconds since the epoch. */
  readonly wakeAt: (time: number) => void;
  /** A few letters for a generated name. */
  readonly suffix: () => string;
}
