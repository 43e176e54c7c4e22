import type { ClusterSpec } from '../api/cluster/spec.ts';
import type { Pod, StatefulSet } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { AUDIT_VOLUME } from './audit-volume.ts';

/** Annotation of a StatefulSet of members. If there are two, the one with the higher number is active. */
export const TURN = 'openbao.org/turn';
/**
 * Annotation of members' pods, and of their StatefulSet: the image that the operator gives them. An admission policy
 * may write another name of it into the container, such as its digest.
 */
export const IMAGE = 'openbao.org/image';

/** The {@link TURN} of a StatefulSet. */
export function turnOf({ metadata }: Stored<StatefulSet>): number {
  return Number(metadata.annotations?.[TURN] ?? 1);
}

/** The image of a member's pod, or of the pods that a StatefulSet creates. */
export function imageIn(object: Stored<Pod | StatefulSet> | undefined): string | undefined {
  return object?.metadata.annotations?.[IMAGE];
}

/**
 * Annotation of members' pods. It changes when members have to start again, to read their configuration or certificate.
 */
export const RESTART_ON = 'openbao.org/restart-on';

/** What {@link RESTART_ON} was when a StatefulSet was written. */
export function restartOnIn(set: Stored<StatefulSet> | undefined): string | undefined {
  return set?.spec?.template.metadata?.annotations?.[RESTART_ON];
}

/** Annotation of a StatefulSet of members: digest of the certificate that they are to have, and since when. */
export const CERTIFICATE = 'openbao.org/certificate';

/** What {@link CERTIFICATE} was when a StatefulSet was written. */
export function certificateIn(set: Stored<StatefulSet> | undefined): readonly string[] | undefined {
  return set?.metadata.annotations?.[CERTIFICATE]?.split(' ');
}

/** The Secret with the certificate of a member's pod, or of the template of a StatefulSet. */
export function certificateSecretIn(pod: Pick<Stored<Pod>, 'spec'> | undefined): string | undefined {
  return pod?.spec?.volumes?.find(({ name }) => name === 'tls')?.secret?.secretName;
}

/** Annotation of a StatefulSet of members: a {@link ProxyState}. */
export const PROXY = 'openbao.org/proxy';

/** Whether members have no proxy, or one from which the operator's addresses are exempt. */
export type ProxyState = 'none' | 'exempt';

/** The label by which OpenBao marks the pod of its leader. */
export const ACTIVE = 'openbao-active';

/**
 * Annotation of a member's pod: the generation of the spec for which it was asked to step down, how often, and when
 * last.
 */
export const STEP_DOWNS = 'openbao.org/step-downs';

/** The container of OpenBao in the pod of a member. */
export const SERVER = 'openbao';
/** The user that members run as by default. Their volumes have to belong to this user, or to its group. */
export const SERVER_USER_ID = 100;
/** The group that members run as by default. */
export const SERVER_GROUP_ID = 1000;

/** Since when members should have the certificate with this digest, according to their StatefulSet. */
export function certificateSince(set: Stored<StatefulSet> | undefined, digest: string, now: Date): string {
  const [last, since] = certificateIn(set) ?? [];
  return last === digest && since !== undefined ? since : now.toISOString();
}

/** Folders in a member's container. */
export const PATHS = {
  /** Only with `spec.auditStorage`. */
  audit: '/openbao/audit',
  config: '/openbao/config',
  data: '/openbao/data',
  /** On the volume, so that a member starts without the registry that its plugins are from. */
  plugins: '/openbao/data/plugins',
  /** Credentials for that registry. */
  registry: '/openbao/registry',
  tls: '/openbao/tls',
  unseal: '/openbao/unseal',
} as const;

/** The operator's volumes that a member can write to. The rest of its file system is read-only. */
export function writableMounts(spec: Pick<ClusterSpec, 'auditStorage'>): { name: string; mountPath: string }[] {
  return [
    { name: 'data', mountPath: PATHS.data },
    { name: 'tmp', mountPath: '/tmp' },
    ...(spec.auditStorage === undefined ? [] : [{ name: AUDIT_VOLUME, mountPath: PATHS.audit }]),
  ];
}

/** File name of the static key in its Secret and its volume. */
export const UNSEAL_KEY_FILE = 'key';
