import { type ImageKey, NATIVE_BASE } from '../../emulators/images.ts';
import { CLUSTER_TOOLS } from '../kind/tools.ts';
import type { ToolName } from '../tools.ts';

/** The images and programs that a target of `make` uses. */
export interface Job {
  readonly images: readonly ImageKey[];
  readonly tools: readonly ToolName[];
}

const DEBIANS = ['debian', 'debianServer', 'debianAmd64', 'debianArm64'] as const;
const STORES = ['minio', 'seaweedfs', 'fakeGcsServer', 'azurite'] as const;
const CONTROL_PLANE = ['oldestApiServer', 'newestApiServer', 'etcd'] as const;

/** The variable that names the job of the integration tests for their set-up. Without it, the job is `test`. */
export const JOB_VARIABLE = 'TESTS_JOB';

/** What `make demo`, a plain `make test` (`quick`), all other integration tests (`test`) and `make e2e` use. */
export const JOBS = {
  demo: { images: ['kindNode', NATIVE_BASE, 'openbao', 'seaweedfs'], tools: CLUSTER_TOOLS },
  quick: { images: [NATIVE_BASE, 'openbao', 'vault', 'minio', 'fakeGcsServer', 'azurite'], tools: [] },
  test: {
    images: [...DEBIANS, 'openbao', 'vault', ...STORES, 'postgres', ...CONTROL_PLANE],
    tools: ['cosign', 'crane', 'helm'],
  },
  e2e: {
    images: ['debian', 'kindNode', NATIVE_BASE, 'openbao', 'previousOpenbao', 'nextOpenbao', ...STORES],
    tools: CLUSTER_TOOLS,
  },
} as const satisfies Record<string, Job>;
