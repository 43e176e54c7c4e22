import { type ImageKey, IMAGES } from '../../../emulators/images.ts';
import { BUILDABLE_OPENBAO } from '../../../emulators/openbao.ts';
import { type ToolName, TOOLS } from '../../tools.ts';
import type { CondaPrograms } from '../../tools/conda.ts';

/** A program that is compiled in the versions of a `go.mod`. */
export interface GoProgram {
  readonly program: string;
  /** The main package. */
  readonly source: string;
  /** Texts that are set in the program, by the names of its variables. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Whether to compile with inlining, which takes twice as long: for servers whose speed is measured. */
  readonly optimized?: true;
}

/**
 * How an image is built where it cannot be pulled. `folder`, in here, holds the Dockerfile and the exact versions of
 * what goes in. The Dockerfile finds beside itself what the other fields make.
 */
export interface Recipe {
  readonly folder: string;
  /** The images that its Dockerfile starts from. */
  readonly bases?: readonly ImageKey[];
  readonly conda?: CondaPrograms;
  readonly go?: readonly GoProgram[];
  readonly tool?: { readonly name: ToolName; readonly pins: object };
  /** `source` is the script that is bundled into the file `program`. Node comes with it. */
  readonly npm?: { readonly program: string; readonly source: string };
  /** A minimal system, as `root.tar`. For another processor than this machine's, packages are only unpacked. */
  readonly debian?: {
    readonly release: string;
    readonly architecture?: 'amd64' | 'arm64';
    /** Packages beyond the minimum. */
    readonly packages?: readonly string[];
  };
  /** The module of kind, whose files for a node become `kind/`. */
  readonly kindFiles?: string;
}

const versionIn = (image: string): string => image.replace(/.*:v?|-arm64$/g, '');
const tagOf = (key: ImageKey): string => versionIn(IMAGES[key]);

/** Undefined for versions that cannot be built. */
function openbao(key: keyof typeof BUILDABLE_OPENBAO): Recipe | undefined {
  return IMAGES[key] === BUILDABLE_OPENBAO[key] ? openbaoFromSource(key) : undefined;
}

/** An OpenBao that can be built. It reports the version in its image's tag. */
export function openbaoFromSource(key: keyof typeof BUILDABLE_OPENBAO): Recipe & { readonly go: readonly [GoProgram] } {
  const source = 'github.com/openbao/openbao';
  const variables = { [`${source}/version.fullVersion`]: versionIn(BUILDABLE_OPENBAO[key]) };
  return {
    folder: 'openbao',
    bases: ['busybox'],
    go: [{ program: 'bao', source, variables, optimized: true }],
  };
}

/** An image with one program of conda-forge, in the version of its tag. */
function fromConda(
  name: 'vault' | 'seaweedfs',
  program: string,
  key: ImageKey = name,
): Recipe & { readonly conda: CondaPrograms } {
  return {
    folder: name,
    bases: ['debian', 'busybox'],
    conda: { packages: [`${name}=${tagOf(key)}`], programs: [program] },
  };
}

/** Vault, as conda-forge builds it. */
export const VAULT_FROM_CONDA = fromConda('vault', 'vault');

/** The API server of conda-forge, in the version of its tag. */
function apiServer(key: 'oldestApiServer' | 'newestApiServer'): Recipe {
  return {
    folder: 'kube-apiserver',
    bases: ['debian'],
    conda: { packages: [`kubernetes-server=${tagOf(key)}`], programs: ['kube-apiserver'] },
  };
}

/** Images without a recipe are never built. */
export const RECIPES: Readonly<Record<ImageKey, Recipe | undefined>> = {
  debian: { folder: 'debian', debian: { release: 'bookworm' } },
  debianServer: { folder: 'debian-server', bases: ['debian'] },
  debianAmd64: { folder: 'debian', debian: { release: 'trixie', architecture: 'amd64', packages: ['libatomic1'] } },
  debianArm64: { folder: 'debian', debian: { release: 'trixie', architecture: 'arm64', packages: ['libatomic1'] } },
  busybox: { folder: 'busybox', bases: ['debian'] },
  openbao: openbao('openbao'),
  previousOpenbao: openbao('previousOpenbao'),
  // The same source, since the Go proxy has no later one: only the last step of the build is done again.
  nextOpenbao: openbao('nextOpenbao'),
  vault: VAULT_FROM_CONDA,
  vault119: fromConda('vault', 'vault', 'vault119'),
  openbao24: openbaoFromSource('openbao'),
  openbao26: undefined,
  minio: { folder: 'minio', bases: ['debian'], tool: { name: 'minio', pins: TOOLS.minio } },
  seaweedfs: fromConda('seaweedfs', 'weed'),
  fakeGcsServer: {
    folder: 'fake-gcs-server',
    bases: ['busybox'],
    go: [{ program: 'fake-gcs-server', source: 'github.com/fsouza/fake-gcs-server' }],
  },
  azurite: {
    folder: 'azurite',
    bases: ['debianServer', 'busybox'],
    npm: { program: 'azurite-blob', source: 'azurite/dist/src/blob/main.js' },
  },
  postgres: { folder: 'postgres', bases: ['debian'] },
  oldestApiServer: apiServer('oldestApiServer'),
  newestApiServer: apiServer('newestApiServer'),
  etcd: { folder: 'etcd', conda: { packages: [`etcd=${tagOf('etcd')}`], programs: ['etcd'] } },
  kindNode: {
    folder: 'kind-node',
    bases: ['debian'],
    conda: {
      packages: ['client', 'node', 'server'].map((part) => `kubernetes-${part}=${tagOf('kindNode')}`),
      programs: [
        ...['kubeadm', 'kubectl', 'kubelet'],
        ...['kube-apiserver', 'kube-controller-manager', 'kube-proxy', 'kube-scheduler'],
      ],
    },
    go: [
      { program: 'coredns', source: './coredns' },
      { program: 'etcd', source: 'go.etcd.io/etcd/server/v3' },
      { program: 'volume-provisioner', source: './volume-provisioner' },
    ],
    kindFiles: TOOLS.kind.go,
  },
};
