import * as builtIn from '../../src/kube/kinds.ts';
import type { Kind, KubeObject, Stored } from '../../src/kube/object.ts';
import { OpenBaoClusters } from '../../src/model/clusters.ts';
import { OpenBaoRestores } from '../../src/model/restores.ts';

/** An object of any kind, as the API server has stored it. */
export type AnyObject = Stored<KubeObject> & Readonly<Record<string, unknown>>;

/** The kinds that the API server knows. */
export const ALL_KINDS: readonly Kind<KubeObject>[] = [
  ...Object.values(builtIn),
  OpenBaoClusters,
  OpenBaoRestores,
  { ...OpenBaoClusters, kind: 'OpenBaoTenant', plural: 'openbaotenants' },
];

/** A request that the API server refuses. */
export class Refusal extends Error {
  readonly code: number;
  /** Empty for an internal error. */
  readonly reason: string;
  /** The fields that are invalid. */
  readonly fields: readonly string[];

  constructor(code: number, reason: string, message: string, fields: readonly string[] = []) {
    super(message);
    this.code = code;
    this.reason = reason;
    this.fields = fields;
  }
}

/** A time as Kubernetes writes it: in whole seconds. */
export function timestamp(milliseconds: number): string {
  return new Date(milliseconds).toISOString().replace(/\.\d+/, '');
}

/** Whether an object is owned by another. */
export function isOwnedBy({ metadata }: Stored<KubeObject>, owner: Stored<KubeObject>): boolean {
  return metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true;
}

/** Whether `owner` is the controller of an object. */
export function isControlledBy({ metadata }: Stored<KubeObject>, owner: Stored<KubeObject>): boolean {
  return metadata.ownerReferences?.find(({ controller }) => controller)?.uid === owner.metadata.uid;
}

/** Whether the deletion of an object has begun. */
export function isTerminating({ metadata }: Stored<KubeObject>): boolean {
  return metadata.deletionTimestamp !== undefined;
}

/** Whether a pod has succeeded or failed. */
export function hasStopped({ status }: builtIn.Pod): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

/** Whether a volume has outlived its claim, and no other can have it until a person frees it. */
export function isReleased({ status }: builtIn.PersistentVolume): boolean {
  return status?.phase === 'Released';
}
