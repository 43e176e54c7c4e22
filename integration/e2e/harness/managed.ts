import type { input } from 'zod';
import { DEFAULT_AUDIENCE } from '../../../src/api/audience.ts';
import { choiceAnnotation, NO_BACKUP } from '../../../src/api/cluster/init-from.ts';
import type { OpenBaoCluster } from '../../../src/api/cluster/resource.ts';
import type { clusterSpecSchema } from '../../../src/api/cluster/spec.ts';
import type { ClusterStatus } from '../../../src/api/cluster/status.ts';
import type { Condition } from '../../../src/api/condition.ts';
import { readTokenIssuer } from '../../../src/controller/model/token-issuer.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { API_PORT, type ClusterNames, memberNames, namesOf } from '../../../src/model/names.ts';
import { ADMIN_AUDIENCE, selfInit } from '../../servers/openbao-config.ts';
import type { NamespaceAccess } from './access.ts';
import { CPU_SHARE } from './cpu-share.ts';
import { ForwardedOpenBao } from './forwarded-openbao.ts';
import type { PortForward } from './port-forward.ts';
import { markKeysSaved } from './seal-keys.ts';

/** `spec` as users write it. */
export type SpecInput = Partial<input<typeof clusterSpecSchema>>;

/** Fields of a spec that change; null takes one out. */
export type SpecPatch = { readonly [Field in keyof SpecInput]: SpecInput[Field] | null };

/** An OpenBaoCluster that the operator manages, with a client for its OpenBao. */
export class ManagedCluster extends ForwardedOpenBao implements AsyncDisposable {
  readonly names: ClusterNames;
  readonly #space: NamespaceAccess;
  readonly #forwards: readonly PortForward[];

  private constructor(
    space: NamespaceAccess,
    names: ClusterNames,
    { ca, forwards }: { readonly ca: string; readonly forwards: readonly PortForward[] },
  ) {
    super({
      addresses: forwards.map(({ host }) => `https://${host}`),
      ca,
      adminJwt: () => space.kubectl('create', 'token', 'default', `--audience=${ADMIN_AUDIENCE}`),
    });
    this.names = names;
    this.#space = space;
    this.#forwards = forwards;
  }

  /**
   * Applies an OpenBaoCluster and resolves when it is ready. By default it has one member, and the
   * logins and mounts of {@link selfInit}.
   */
  static async start(space: NamespaceAccess, name: string, spec: SpecInput = {}): Promise<ManagedCluster> {
    const { backupAccount } = namesOf({ metadata: { name, namespace: space.name, uid: '', generation: 1 } });
    const issuer = await readTokenIssuer(space.client, space.name, AbortSignal.timeout(60_000));
    const backup = { namespace: space.name, name: backupAccount, audience: DEFAULT_AUDIENCE };
    const requests = selfInit({ ...issuer, backup });
    const given = { replicas: 1, selfInit: { requests }, ...spec } as const;
    await applyCluster(space, name, given);
    return ManagedCluster.reach(space, name, given.replicas ?? 3);
  }

  /** Resolves when a cluster that was applied is ready, and its seal key counts as saved. */
  static async reach(space: NamespaceAccess, name: string, replicas: number): Promise<ManagedCluster> {
    await untilCondition(space, name, { type: 'Ready', status: 'True' });
    await markKeysSaved(space.client, space.name);
    return ManagedCluster.attach(space, name, replicas);
  }

  /**
   * Access to a cluster that runs, ready or not.
   * @param set the StatefulSet of the members, where it is not called like the cluster
   */
  static async attach(space: NamespaceAccess, name: string, replicas = 1, set = name): Promise<ManagedCluster> {
    const names = namesOf({ metadata: { name, namespace: space.name, uid: '', generation: 1 } }, set);
    const secret = await space.client.get(Secret, { namespace: space.name, name: names.certificate });
    const ca = Buffer.from(secret?.data?.['ca.crt'] ?? '', 'base64').toString();
    const members = memberNames(set, replicas);
    const forwards = await Promise.all(members.map((member) => space.forward(member, API_PORT)));
    return new ManagedCluster(space, names, { ca, forwards });
  }

  /** Changes fields of its spec. */
  async change(spec: SpecPatch): Promise<void> {
    await this.#space.client.patch(
      OpenBaoClusters,
      { namespace: this.#space.name, name: this.names.cluster },
      { spec },
    );
  }

  /** Resolves with the resource when `check` passes for its status. */
  until(what: string, check: (status: ClusterStatus) => boolean): Promise<Stored<OpenBaoCluster>> {
    return this.#space.until(
      OpenBaoClusters,
      this.names.cluster,
      what,
      ({ status }) => status !== undefined && check(status),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#forwards.map((forward) => forward[Symbol.asyncDispose]()));
  }
}

/**
 * Applies an OpenBaoCluster with these options of `kubectl apply`, and waits for nothing. Its members get
 * {@link CPU_SHARE} by default.
 */
export async function applyCluster(
  space: NamespaceAccess,
  name: string,
  spec: SpecInput,
  ...options: readonly string[]
): Promise<void> {
  const { apiVersion, kind } = OpenBaoClusters;
  const small = spec.external === undefined ? { resources: CPU_SHARE, ...spec } : spec;
  await space.applyText(JSON.stringify({ apiVersion, kind, metadata: { name }, spec: small }), ...options);
}

/** Lets a new cluster start empty, whatever its folder has, as the command that `status` prints does. */
export async function chooseEmptyStart(space: NamespaceAccess, name: string): Promise<void> {
  const { metadata } = await space.until(OpenBaoClusters, name, 'exists', () => true);
  await space.kubectl('annotate', 'openbaocluster', name, `${choiceAnnotation(metadata)}=${NO_BACKUP}`);
}

/** Resolves with a condition of a cluster once it is as wanted, for the spec as it is now. */
export async function untilCondition(
  space: NamespaceAccess,
  name: string,
  wanted: Pick<Condition, 'type' | 'status'> & Partial<Condition>,
): Promise<Condition> {
  const find = ({ metadata, status }: Stored<OpenBaoCluster>): Condition | undefined =>
    status?.conditions?.find(
      (condition) =>
        condition.observedGeneration === metadata.generation &&
        Object.entries(wanted).every(([field, value]) => condition[field as keyof Condition] === value),
    );
  const cluster = await space.until(
    OpenBaoClusters,
    name,
    `has the condition ${JSON.stringify(wanted)}`,
    (object) => find(object) !== undefined,
  );
  return find(cluster) as Condition;
}
