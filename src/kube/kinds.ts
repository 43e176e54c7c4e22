import type * as k8s from '@kubernetes/client-node';
import type { Kind, Wire } from './object.ts';

/*
 * The kinds of Kubernetes itself that are used here. Each name is both the type of the objects and their description:
 * `client.get(Secret, { namespace, name })` gives a `Secret`.
 */

export type Namespace = Wire<k8s.V1Namespace>;
export const Namespace: Kind<Namespace> = {
  apiVersion: 'v1',
  kind: 'Namespace',
  plural: 'namespaces',
  namespaced: false,
};

export type Node = Wire<k8s.V1Node>;
export const Node: Kind<Node> = { apiVersion: 'v1', kind: 'Node', plural: 'nodes', namespaced: false };

/**
 * An object whose status has the fields of `Narrower` in place of those that the client library declares with strings.
 */
type WithStatus<T extends { readonly status?: object | undefined }, Narrower> = Omit<T, 'status'> & {
  readonly status?: (Omit<NonNullable<T['status']>, keyof Narrower> & Narrower) | undefined;
};

/** A condition of a pod. The types are those that we read; Kubernetes has more. */
export type PodCondition = Wire<k8s.V1PodCondition> & {
  readonly type: 'PodScheduled' | 'ContainersReady' | 'Ready' | 'DisruptionTarget';
};

/** The phases of a pod. */
export type PodPhase = 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown';

export type Pod = WithStatus<
  Wire<k8s.V1Pod>,
  { readonly phase?: PodPhase | undefined; readonly conditions?: readonly PodCondition[] | undefined }
>;
export const Pod: Kind<Pod> = { apiVersion: 'v1', kind: 'Pod', plural: 'pods', namespaced: true };

export type Secret = Wire<k8s.V1Secret>;
export const Secret: Kind<Secret> = {
  apiVersion: 'v1',
  kind: 'Secret',
  plural: 'secrets',
  namespaced: true,
};

export type ConfigMap = Wire<k8s.V1ConfigMap>;
export const ConfigMap: Kind<ConfigMap> = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  plural: 'configmaps',
  namespaced: true,
};

export type Service = Wire<k8s.V1Service>;
export const Service: Kind<Service> = {
  apiVersion: 'v1',
  kind: 'Service',
  plural: 'services',
  namespaced: true,
};

export type ServiceAccount = Wire<k8s.V1ServiceAccount>;
export const ServiceAccount: Kind<ServiceAccount> = {
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  plural: 'serviceaccounts',
  namespaced: true,
};

export type PersistentVolumeClaim = WithStatus<
  Wire<k8s.V1PersistentVolumeClaim>,
  { readonly phase?: 'Pending' | 'Bound' | 'Lost' | undefined }
>;
export const PersistentVolumeClaim: Kind<PersistentVolumeClaim> = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
  namespaced: true,
};

export type PersistentVolume = Wire<k8s.V1PersistentVolume>;
export const PersistentVolume: Kind<PersistentVolume> = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  plural: 'persistentvolumes',
  namespaced: false,
};

export type StorageClass = Wire<k8s.V1StorageClass>;
export const StorageClass: Kind<StorageClass> = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  plural: 'storageclasses',
  namespaced: false,
};

export type ResourceQuota = Wire<k8s.V1ResourceQuota>;
export const ResourceQuota: Kind<ResourceQuota> = {
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  plural: 'resourcequotas',
  namespaced: true,
};

export type StatefulSet = Wire<k8s.V1StatefulSet>;
export const StatefulSet: Kind<StatefulSet> = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  plural: 'statefulsets',
  namespaced: true,
};

export type Deployment = Wire<k8s.V1Deployment>;
export const Deployment: Kind<Deployment> = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  plural: 'deployments',
  namespaced: true,
};

/** A condition of a Job. */
export type JobCondition = Wire<k8s.V1JobCondition> & {
  readonly type: 'Suspended' | 'SuccessCriteriaMet' | 'Complete' | 'FailureTarget' | 'Failed';
};

export type Job = WithStatus<Wire<k8s.V1Job>, { readonly conditions?: readonly JobCondition[] | undefined }>;
export const Job: Kind<Job> = { apiVersion: 'batch/v1', kind: 'Job', plural: 'jobs', namespaced: true };

export type CronJob = Wire<k8s.V1CronJob>;
export const CronJob: Kind<CronJob> = {
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  plural: 'cronjobs',
  namespaced: true,
};

export type PodDisruptionBudget = Wire<k8s.V1PodDisruptionBudget>;
export const PodDisruptionBudget: Kind<PodDisruptionBudget> = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  plural: 'poddisruptionbudgets',
  namespaced: true,
};

export type NetworkPolicy = Wire<k8s.V1NetworkPolicy>;
export const NetworkPolicy: Kind<NetworkPolicy> = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  plural: 'networkpolicies',
  namespaced: true,
};

export type EndpointSlice = Wire<k8s.V1EndpointSlice>;
export const EndpointSlice: Kind<EndpointSlice> = {
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  plural: 'endpointslices',
  namespaced: true,
};

export type Role = Wire<k8s.V1Role>;
export const Role: Kind<Role> = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'Role',
  plural: 'roles',
  namespaced: true,
};

export type ClusterRole = Wire<k8s.V1ClusterRole>;
export const ClusterRole: Kind<ClusterRole> = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  plural: 'clusterroles',
  namespaced: false,
};

export type RoleBinding = Wire<k8s.V1RoleBinding>;
export const RoleBinding: Kind<RoleBinding> = {
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'RoleBinding',
  plural: 'rolebindings',
  namespaced: true,
};

export type Lease = Wire<k8s.V1Lease>;
export const Lease: Kind<Lease> = {
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  plural: 'leases',
  namespaced: true,
};

export type KubeEvent = Wire<k8s.EventsV1Event>;
export const KubeEvent: Kind<KubeEvent> = {
  apiVersion: 'events.k8s.io/v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
};
