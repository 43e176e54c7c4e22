import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { IMAGES } from '../../../../emulators/images.ts';
import { APP_IMAGES } from '../../../../scripts/app-images.ts';
import type { Certificate } from '../../../../src/base/testing/certificates.ts';
import { type Desired, desired } from '../../../../src/kube/apply.ts';
import { ConfigMap, Pod, Secret, Service } from '../../../../src/kube/kinds.ts';
import { ACCOUNT } from '../../../servers/azurite.ts';
import { KEYS } from '../../../servers/s3-server.ts';
import { CPU_SHARE } from '../cpu-share.ts';
import { ON_CONTROL_PLANE } from '../node.ts';

type Container = NonNullable<Pod['spec']>['containers'][number];

/** Where a container finds what it is given; `data` is its own and empty at first. */
const FOLDERS = { tls: '/tls', certs: '/certs', proxy: '/proxy', data: '/data' } as const;

/** The Services of the stores. That of Azurite is named like its account, as at Azure. */
export const SERVICES = { s3: 'minio', gcs: 'gcs', azure: ACCOUNT } as const;

/** The ports of the stores' pods, which are called like the Services. */
export const PORTS = { s3: 9000, gcs: 4444, azure: 10_000 } as const;

/** MinIO also serves this domain: see `aws.ts`. */
export const AWS_DOMAIN = 's3.amazonaws.com';

/** What the stores of one namespace have in common. */
export interface StoresInput {
  readonly namespace: string;
  /** For all names `*.<namespace>.svc` and `*.s3.amazonaws.com`. */
  readonly certificate: Certificate;
  readonly azureAccountKey: string;
}

/** The objects of all three stores. Each listens with TLS on port 443 of its Service. */
export function storeObjects({ namespace, certificate, azureAccountKey }: StoresInput): Desired[] {
  return [
    desired(Secret, {
      metadata: { name: 'tls' },
      stringData: { 'tls.crt': certificate.cert, 'tls.key': certificate.key },
    }),
    desired(ConfigMap, { metadata: { name: 'proxy' }, data: proxyFiles() }),
    ...store('s3', [minio(namespace)]),
    ...store('gcs', [fakeGcs(), gcsProxy()]),
    ...store('azure', [azurite(azureAccountKey)]),
  ];
}

/** A name for MinIO that begins with a bucket: S3 finds buckets by the host name. */
export function bucketService(namespace: string, bucket: string): Desired {
  return desired(Service, {
    metadata: { name: bucket },
    spec: { type: 'ExternalName', externalName: `${SERVICES.s3}.${namespace}.svc.cluster.local` },
  });
}

function minio(namespace: string): Container {
  return {
    name: 'minio',
    image: IMAGES.minio,
    command: ['minio', 'server', '--address=:9000', `--certs-dir=${FOLDERS.certs}`, FOLDERS.data],
    env: [
      { name: 'MINIO_ROOT_USER', value: KEYS.accessKeyId },
      { name: 'MINIO_ROOT_PASSWORD', value: KEYS.secretAccessKey },
      { name: 'MINIO_DOMAIN', value: `${namespace}.svc,${AWS_DOMAIN}` },
    ],
    volumeMounts: [mount('certs'), mount('data')],
  };
}

function azurite(accountKey: string): Container {
  const { tls, data } = FOLDERS;
  return {
    name: 'azurite',
    image: IMAGES.azurite,
    command: [
      ...['azurite-blob', '--blobHost=0.0.0.0', `--location=${data}`, '--skipApiVersionCheck'],
      ...['--disableTelemetry', `--cert=${tls}/tls.crt`, `--key=${tls}/tls.key`, '--oauth=basic'],
    ],
    env: [{ name: 'AZURITE_ACCOUNTS', value: `${ACCOUNT}:${accountKey}` }],
    volumeMounts: [mount('tls'), mount('data')],
  };
}

function fakeGcs(): Container {
  const options = ['-scheme=http', '-host=127.0.0.1', '-port=4443', '-backend=memory', '-log-level=error'];
  return { name: 'fake-gcs-server', image: IMAGES.fakeGcsServer, command: ['fake-gcs-server', ...options] };
}

function gcsProxy(): Container {
  return {
    name: 'proxy',
    // This image is used for its Node.
    image: APP_IMAGES['backup-executor'],
    command: ['/app/node', `${FOLDERS.proxy}/serve.ts`, 'http://127.0.0.1:4443', '4444', FOLDERS.tls],
    volumeMounts: [mount('proxy'), mount('tls')],
  };
}

function proxyFiles(): Record<string, string> {
  const folder = join(import.meta.dirname, '../../../../emulators/fake-gcs-server');
  return Object.fromEntries(['proxy.ts', 'serve.ts'].map((name) => [name, readFileSync(join(folder, name), 'utf8')]));
}

const mount = (name: keyof typeof FOLDERS): NonNullable<Container['volumeMounts']>[number] => ({
  name,
  mountPath: FOLDERS[name],
});

/** A pod that keeps to the Pod Security level `restricted`, and its Service. */
function store(provider: keyof typeof SERVICES, containers: readonly Container[]): Desired[] {
  const name = SERVICES[provider];
  const port = PORTS[provider];
  const last = containers.length - 1;
  return [
    desired(Service, {
      metadata: { name },
      spec: { selector: { store: name }, ports: [{ port: 443, targetPort: port }] },
    }),
    desired(Pod, {
      metadata: { name, labels: { store: name } },
      spec: {
        // Services of the namespace would otherwise be set as variables, and MinIO takes some for settings.
        enableServiceLinks: false,
        automountServiceAccountToken: false,
        ...ON_CONTROL_PLANE,
        terminationGracePeriodSeconds: 0,
        securityContext: {
          runAsNonRoot: true,
          runAsUser: 1000,
          runAsGroup: 1000,
          fsGroup: 1000,
          seccompProfile: { type: 'RuntimeDefault' },
        },
        containers: containers.map((container, index) => ({
          ...container,
          resources: CPU_SHARE,
          // Clients talk to the last container.
          ...(index === last && { readinessProbe: { tcpSocket: { port }, periodSeconds: 1 } }),
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          },
        })),
        volumes: [
          { name: 'tls', secret: { secretName: 'tls' } },
          {
            name: 'certs',
            secret: {
              secretName: 'tls',
              items: [
                { key: 'tls.crt', path: 'public.crt' },
                { key: 'tls.key', path: 'private.key' },
              ],
            },
          },
          { name: 'proxy', configMap: { name: 'proxy' } },
          { name: 'data', emptyDir: {} },
        ],
      },
    }),
  ];
}
