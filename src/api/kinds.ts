import { copyJobNameRule } from './cluster/copies.ts';
import { firstSpecRule } from './cluster/first-spec.ts';
import { clusterSpecSchema } from './cluster/spec.ts';
import { clusterStatusSchema } from './cluster/status.ts';
import { addedClassRules } from './cluster/storage.ts';
import type { Column, KindDefinition } from './crd.ts';
import type { ConditionType } from './reasons.ts';
import { restoreSpecSchema, restoreStatusSchema } from './restore.ts';
import { tenantSpecSchema, tenantStatusSchema } from './tenant.ts';

const condition = (type: ConditionType): string => `.status.conditions[?(@.type=="${type}")]`;
const AGE: Column = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' };

/** Longest name of a cluster: that of its CronJob, `<name>-backup`, may have 52 characters. */
export const MAX_CLUSTER_NAME = 45;

/** Longest name of a restore: those of its Jobs, such as `<name>-snapshot`, may have 63 characters. */
export const MAX_RESTORE_NAME = 52;

/** The status of a new object. Without it, tools that wait for `observedGeneration` would consider it reconciled. */
const UNSEEN = { observedGeneration: -1 };

/** The kinds that the operator serves. The CRDs and the API reference are made from them. */
export const KINDS: readonly KindDefinition[] = [
  {
    kind: 'OpenBaoCluster',
    plural: 'openbaoclusters',
    shortNames: ['obc'],
    description: 'An OpenBao cluster with verified backups.',
    spec: clusterSpecSchema.default({} as never).describe('Desired state of the cluster.'),
    status: clusterStatusSchema.default(UNSEEN).describe('Observed state of the cluster.'),
    scales: true,
    rules: [
      {
        rule: 'self.metadata.name.matches("^[a-z]([-a-z0-9]*[a-z0-9])?$")',
        message:
          'the name must begin with a letter and contain only lowercase letters, digits and -: ' +
          'Services are named after it',
      },
      {
        rule: `size(self.metadata.name) <= ${MAX_CLUSTER_NAME}`,
        message:
          `the name must have at most ${MAX_CLUSTER_NAME} characters, ` + 'to leave room for the CronJob <name>-backup',
      },
      copyJobNameRule,
      firstSpecRule,
      ...addedClassRules,
    ],
    columns: [
      { name: 'Ready', type: 'string', jsonPath: `${condition('Ready')}.status` },
      { name: 'Version', type: 'string', jsonPath: '.status.version' },
      { name: 'Members', type: 'string', jsonPath: '.status.members' },
      { name: 'Sealed', type: 'boolean', jsonPath: '.status.sealed' },
      { name: 'Last backup', type: 'date', jsonPath: '.status.backup.lastSuccess.time' },
      { name: 'Last verified', type: 'date', jsonPath: '.status.backup.lastSuccess.time' },
      AGE,
      { name: 'Backups', type: 'string', jsonPath: '.status.backup.summary.state' },
      { name: 'Leader', type: 'string', jsonPath: '.status.leader', priority: 1 },
      { name: 'Next backup', type: 'string', jsonPath: '.status.backup.nextRun', priority: 1 },
      { name: 'Message', type: 'string', jsonPath: `${condition('Ready')}.message`, priority: 1 },
    ],
  },
  {
    kind: 'OpenBaoRestore',
    plural: 'openbaorestores',
    shortNames: ['obr'],
    description: 'Restores a backup into an OpenBaoCluster, once.',
    spec: restoreSpecSchema.describe('Desired restore. Cannot be changed.'),
    status: restoreStatusSchema.default(UNSEEN).describe('Progress and result of the restore.'),
    rules: [
      { rule: 'has(self.spec)', message: 'spec.cluster is required: the name of an OpenBaoCluster' },
      {
        rule: `size(self.metadata.name) <= ${MAX_RESTORE_NAME}`,
        message: `the name must have at most ${MAX_RESTORE_NAME} characters: Jobs are named after it`,
      },
    ],
    columns: [
      { name: 'Cluster', type: 'string', jsonPath: ".spec['cluster','partial.cluster']" },
      { name: 'Phase', type: 'string', jsonPath: '.status.phase' },
      AGE,
      { name: 'Backup', type: 'string', jsonPath: '.status.key', priority: 1 },
      { name: 'Message', type: 'string', jsonPath: '.status.message' },
    ],
  },
  {
    kind: 'OpenBaoTenant',
    plural: 'openbaotenants',
    shortNames: ['obt'],
    description: 'Allows OpenBaoClusters in a namespace.',
    spec: tenantSpecSchema.default({}).describe('Desired state of the tenant.'),
    status: tenantStatusSchema.default(UNSEEN).describe('Observed state of the tenant.'),
    columns: [
      { name: 'Ready', type: 'string', jsonPath: `${condition('Ready')}.status` },
      { name: 'Audience', type: 'string', jsonPath: '.status.audience' },
      AGE,
      { name: 'Message', type: 'string', jsonPath: `${condition('Ready')}.message`, priority: 1 },
    ],
  },
];
