import { createHash, randomBytes } from 'node:crypto';
import { fromTemporaryCredentials } from '@aws-sdk/credential-providers';
import { MinioContainer } from '@testcontainers/minio';
import { IMAGES } from '../../emulators/images.ts';
import type { TargetInput } from '../../src/api/target.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { copies, prepare, publishedAddress } from './container.ts';
import { HOST_FROM_CONTAINERS, publishKeys } from './discovery.ts';
import { serviceAccount, tokenIssuer } from './identities.ts';
import { KEYS, S3Server } from './s3-server.ts';
import type { Reach } from './store-server.ts';

const PORT = 9000;
/** Buckets are also reached as `<bucket>.minio.test`, by processes that import `loopback-names.ts`. */
const DOMAIN = 'minio.test';
/** The audience of tokens that its STS takes. */
const STS_AUDIENCE = 'sts.minio.test';
/** The one key that it encrypts objects with, for those who ask for that. */
export const KMS_KEY = 'test-key';

/** Options of a test MinIO. */
export interface MinioOptions {
  readonly tls?: boolean;
  /** Whether its STS gives credentials for a ServiceAccount's token: see {@link MinioServer.roleArn}. */
  readonly webIdentity?: boolean;
}

/** A real MinIO: S3 with multipart uploads, preconditions, checksums, policies and STS. */
export class MinioServer extends S3Server {
  /** The role for web identities, which may do everything. MinIO derives its name from the audience. */
  readonly roleArn = `arn:minio:iam:::role/${createHash('sha1').update(STS_AUDIENCE).digest('base64url')}`;

  /** Its `host:port` for other containers, if {@link start} has started it. */
  readonly addressForContainers: string | undefined;

  /** Wraps a running server. */
  constructor(reach: Reach, addressForContainers?: string) {
    super('MinIO', reach);
    this.addressForContainers = addressForContainers;
  }

  static async start({ tls = false, webIdentity = false }: MinioOptions = {}): Promise<MinioServer> {
    await using resources = new AsyncDisposableStack();
    const keys = webIdentity ? resources.use(await publishKeys()) : undefined;
    const ca = tls ? await authority() : undefined;
    const certificate = await ca?.issue(DOMAIN, `*.${DOMAIN}`, 'localhost', '127.0.0.1');
    const made = new MinioContainer(IMAGES.minio).withUsername(KEYS.accessKeyId).withPassword(KEYS.secretAccessKey);
    const started = await prepare(made, PORT, { path: '/minio/health/cluster', tls })
      .withEntrypoint(['minio'])
      .withCommand(['server', '--address', `:${PORT}`, '--certs-dir', '/test/certs', '/test/data'])
      .withUser('0')
      .withEnvironment({
        MINIO_DOMAIN: DOMAIN,
        MINIO_KMS_SECRET_KEY: `${KMS_KEY}:${randomBytes(32).toString('base64')}`,
        ...(keys && {
          MINIO_IDENTITY_OPENID_CONFIG_URL: keys.url,
          MINIO_IDENTITY_OPENID_CLIENT_ID: STS_AUDIENCE,
          MINIO_IDENTITY_OPENID_ROLE_POLICY: 'readwrite',
        }),
      })
      .withExtraHosts([HOST_FROM_CONTAINERS])
      .withCopyContentToContainer(
        copies({
          '/test/data/.keep': '',
          '/tmp/.keep': '',
          ...(certificate && {
            '/test/certs/public.crt': certificate.cert,
            '/test/certs/private.key': certificate.key,
          }),
        }),
      )
      .start();
    resources.use(started);
    const address = publishedAddress(started, PORT, tls);
    const inside = `${started.getIpAddress('bridge')}:${PORT}`;
    return new MinioServer({ address, ca: ca?.pem, resource: resources.move() }, inside);
  }

  /** The target that addresses the bucket in the host name; see `loopback-names.ts`. */
  virtualHostTarget(bucket: string, overrides: Partial<TargetInput> = {}): TargetInput {
    const endpoint = this.address.replace('127.0.0.1', DOMAIN);
    return this.target(bucket, { endpoint, usePathStyle: false, ...overrides });
  }

  /**
   * Temporary credentials (`sessionToken` included) that allow these actions and nothing else.
   * @param actions such as `s3:PutObject`; `s3:*` for all
   */
  temporaryCredentials(...actions: readonly string[]): Promise<Record<string, string>> {
    const statement = { Effect: 'Allow', Action: actions, Resource: ['arn:aws:s3:::*'] };
    return this.credentialsWith(JSON.stringify({ Version: '2012-10-17', Statement: [statement] }));
  }

  /** Temporary credentials that allow what a policy in JSON allows. */
  async credentialsWith(policy: string): Promise<Record<string, string>> {
    const assume = fromTemporaryCredentials({
      // A copy, since the SDK adds a field to it.
      masterCredentials: { ...KEYS },
      params: {
        // MinIO asks for no role here: the policy is all that counts.
        RoleArn: 'arn:minio:iam:::role/none',
        RoleSessionName: 'test',
        Policy: policy,
      },
      clientConfig: this.clientSettings(),
    });
    const { accessKeyId, secretAccessKey, sessionToken = '' } = await assume();
    return { ...this.credentials, accessKeyId, secretAccessKey, sessionToken };
  }

  /** The projected token of a pod, which {@link roleArn} takes when the server was started with `webIdentity`. */
  webIdentityToken(): Promise<string> {
    return tokenIssuer().sign(serviceAccount('openbao', 'backup', STS_AUDIENCE));
  }
}
