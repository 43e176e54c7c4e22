import { createHash, randomBytes } from 'node:crypto';
import { IMAGES } from '../../../emulators/images.ts';
import { DEFAULT_AUDIENCE } from '../../../src/api/audience.ts';
import { type ClusterSpec, clusterSpecSchema } from '../../../src/api/cluster/spec.ts';
import { authority } from '../../../src/base/testing/certificates.ts';
import { clientServices, internalService, memberAccount } from '../../../src/controller/manifests/access.ts';
import {
  CONFIGURATION_FILE,
  initializeStanza,
  memberConfiguration,
} from '../../../src/controller/manifests/configuration.ts';
import { statefulSet } from '../../../src/controller/manifests/stateful-set.ts';
import { readTokenIssuer } from '../../../src/controller/model/token-issuer.ts';
import { type Desired, desired } from '../../../src/kube/apply.ts';
import { ConfigMap, Role, RoleBinding, Secret, Service, ServiceAccount, StatefulSet } from '../../../src/kube/kinds.ts';
import { API_PORT, type ClusterNames, memberHost, memberNames, namesOf } from '../../../src/model/names.ts';
import { UNSEAL_KEY_FILE } from '../../../src/model/server-pod.ts';
import { ADMIN_AUDIENCE, selfInit } from '../../servers/openbao-config.ts';
import type { NamespaceAccess } from './access.ts';
import { ForwardedOpenBao } from './forwarded-openbao.ts';
import type { PortForward } from './port-forward.ts';

/** Options of a test server. */
export interface OpenBaoOptions {
  /** The name of the cluster. */
  readonly name: string;
  /** 32 bytes; that of another server makes this one able to read its snapshots. */
  readonly sealKey?: Buffer;
}

/**
 * An OpenBao of one member, with the objects that the operator would make for it, but without the operator. It trusts
 * the tokens of this Kubernetes cluster: see `selfInit`.
 */
export class OpenBaoInCluster extends ForwardedOpenBao implements AsyncDisposable {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  readonly sealKey: Buffer;
  readonly #forward: PortForward;

  private constructor(
    space: NamespaceAccess,
    made: {
      readonly names: ClusterNames;
      readonly spec: ClusterSpec;
      readonly sealKey: Buffer;
      readonly ca: string;
    },
    forward: PortForward,
  ) {
    super({
      addresses: [`https://${forward.host}`],
      ca: made.ca,
      adminJwt: () => space.kubectl('create', 'token', 'default', `--audience=${ADMIN_AUDIENCE}`),
    });
    this.names = made.names;
    this.spec = made.spec;
    this.sealKey = made.sealKey;
    this.#forward = forward;
  }

  /** Resolves when it is set up and active. */
  static async start(space: NamespaceAccess, options: OpenBaoOptions): Promise<OpenBaoInCluster> {
    const { name, sealKey = randomBytes(32) } = options;
    const names = namesOf({ metadata: { name, namespace: space.name, uid: '', generation: 1 } });
    const spec = clusterSpecSchema.parse({ replicas: 1, image: IMAGES.openbao });
    const ca = (await authority()).pem;
    const unsealKeyId = createHash('sha256').update(sealKey).digest('hex').slice(0, 8);
    const configuration = memberConfiguration(names, spec, {
      image: IMAGES.openbao,
      members: 1,
      unsealKeyId,
    });
    await space.apply(
      ...(await secrets(space, names, { sealKey, configuration })),
      ...members(names, spec, configuration),
    );
    const [pod = ''] = memberNames(names.cluster, 1);
    await space.untilReady(pod);
    const forward = await space.forward(pod, API_PORT);
    return new OpenBaoInCluster(space, { names, spec, sealKey, ca }, forward);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#forward[Symbol.asyncDispose]();
  }
}

async function secrets(
  space: NamespaceAccess,
  names: ClusterNames,
  { sealKey, configuration }: { readonly sealKey: Buffer; readonly configuration: object },
): Promise<Desired[]> {
  const ca = await authority();
  const [pod = ''] = memberNames(names.cluster, 1);
  const { cert, key } = await ca.issue(memberHost(names, pod), 'localhost', '127.0.0.1');
  const issuer = await readTokenIssuer(space.client, space.name, AbortSignal.timeout(60_000));
  const backup = { namespace: names.namespace, name: names.backupAccount, audience: DEFAULT_AUDIENCE };
  const stanza = initializeStanza({ tests: selfInit({ ...issuer, backup }) });
  const secret = (name: string, stringData: Record<string, string>): Desired =>
    desired(Secret, { metadata: { name }, stringData });
  return [
    secret(names.certificate, { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca.pem }),
    secret(names.bootstrap, { [CONFIGURATION_FILE]: JSON.stringify({ ...configuration, ...stanza }) }),
    desired(Secret, {
      metadata: { name: names.unsealKey },
      data: { [UNSEAL_KEY_FILE]: sealKey.toString('base64') },
    }),
  ];
}

function members(names: ClusterNames, spec: ClusterSpec, configuration: object): Desired[] {
  const { account, role, binding } = memberAccount(names, spec, memberNames(names.members, 1));
  return [
    desired(ServiceAccount, account),
    desired(Role, role),
    desired(RoleBinding, binding),
    desired(Service, internalService(names)),
    ...clientServices(names, spec).map((service) => desired(Service, service)),
    desired(ConfigMap, {
      metadata: { name: names.config },
      data: { [CONFIGURATION_FILE]: JSON.stringify(configuration) },
    }),
    desired(StatefulSet, statefulSet({ names, spec, replicas: 1, image: IMAGES.openbao, restartOn: '' })),
  ];
}
