import { FIXED_VERSIONS } from './fixed-versions.ts';
import { BUILDABLE_OPENBAO, OPENBAO_VARIABLES } from './openbao.ts';

/**
 * Every image that this project runs beside its own, pinned, by the name under which it is published. Those below
 * `localhost/` are not published, and always built. Code and tests name an image only by this list; see README.md.
 */
export const IMAGES = {
  debian: 'debian:bookworm-slim',
  // That Debian, prepared for the executor as the manual says.
  debianServer: 'localhost/openbao-operator/debian-server:test',
  // Bases of our own images, for one processor each. Node's image is Debian with the libraries that Node needs.
  debianAmd64: 'amd64/node:26-trixie-slim',
  debianArm64: 'arm64v8/node:26-trixie-slim',
  // The base of stand-ins for images that are published on Alpine.
  busybox: 'localhost/openbao-operator/busybox:test',
  openbao: process.env[OPENBAO_VARIABLES.openbao] || BUILDABLE_OPENBAO.openbao,
  // With only the image that upgrades lead to, they begin with the one that all tests run.
  previousOpenbao:
    process.env[OPENBAO_VARIABLES.previousOpenbao] ||
    (process.env[OPENBAO_VARIABLES.nextOpenbao] && process.env[OPENBAO_VARIABLES.openbao]) ||
    BUILDABLE_OPENBAO.previousOpenbao,
  nextOpenbao: process.env[OPENBAO_VARIABLES.nextOpenbao] || BUILDABLE_OPENBAO.nextOpenbao,
  vault: 'hashicorp/vault:2.0.1',
  ...FIXED_VERSIONS,
  // Its makers have withdrawn their images.
  minio: 'localhost/openbao-operator/minio:test',
  seaweedfs: 'chrislusf/seaweedfs:4.18',
  fakeGcsServer: 'fsouza/fake-gcs-server:1.56.1',
  azurite: 'mcr.microsoft.com/azure-storage/azurite:3.38.0',
  postgres: 'postgres:15.15-bookworm',
  // The oldest Kubernetes that the chart supports, and the newest one that conda-forge has.
  oldestApiServer: 'registry.k8s.io/kube-apiserver:v1.30.3',
  newestApiServer: 'registry.k8s.io/kube-apiserver:v1.34.3',
  // Before 3.5, arm64 has a tag of its own.
  etcd: 'quay.io/coreos/etcd:v3.4.16'.concat(process.arch === 'arm64' ? '-arm64' : ''),
  kindNode: 'kindest/node:v1.34.3',
} as const;

/** The name that code knows an image by. */
export type ImageKey = keyof typeof IMAGES;

/** Docker's name for this machine's processor. */
export const NATIVE_ARCHITECTURE = process.arch === 'arm64' ? 'arm64' : 'amd64';

/** The base of our own images on that processor. */
export const NATIVE_BASE = NATIVE_ARCHITECTURE === 'arm64' ? 'debianArm64' : 'debianAmd64';
