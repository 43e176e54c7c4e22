import * as z from 'zod';
import { defaultTimeout } from '../data-time.ts';
import { retentionSchema } from '../retention.ts';
import { duration, nonEmptyText, resources, secretRef, shaped, textMap, withRules } from '../schema.ts';
import { bucketSchema } from './bucket.ts';
import { copiesSchema, rehearsedCopyRule } from './copies.ts';
import { notifySecretRef } from './notify.ts';
import { rehearsalSchema } from './rehearsal.ts';
import { schedule } from './schedule.ts';
import { variablesSchema } from './variables.ts';

const toleration = withRules(
  z.object({
    key: z.string().max(316).optional().describe('Key of the taint. The default matches all keys.'),
    operator: z.enum(['Exists', 'Equal']).optional().describe('The default is Equal.'),
    value: z.string().max(63).optional().describe('Value of the taint, for operator Equal.'),
    effect: z
      .enum(['NoSchedule', 'PreferNoSchedule', 'NoExecute'])
      .optional()
      .describe('Effect of the taint. The default matches all effects.'),
    tolerationSeconds: z.int().optional().describe('How long the taint is tolerated, for effect NoExecute.'),
  }),
  {
    rule: "has(self.key) || (has(self.operator) && self.operator == 'Exists')",
    message: 'a toleration without key matches all taints: set operator to Exists, or set key',
  },
  {
    rule: "!has(self.value) || !has(self.operator) || self.operator != 'Exists'",
    message: 'value is only for operator Equal: leave it out, or set that operator',
  },
  {
    rule: "!has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')",
    message: 'tolerationSeconds is only for effect NoExecute: leave it out, or set that effect',
  },
);

const authPath = withRules(
  shaped(
    /^[^\s/]+(\/[^\s/]+)*\/?$/,
    'is not the path of an auth method: write it as bao auth list shows it, such as kubernetes',
    200,
  ),
  { rule: "!self.startsWith('auth/')", message: 'write the path without auth/, such as kubernetes' },
  {
    rule: "!self.contains('/auth/')",
    message:
      'is in a namespace of OpenBao, whose logins cannot read snapshots: use an auth method of the root namespace',
  },
);

/** `spec.backup` of an OpenBaoCluster. */
export const backupSchema = withRules(
  z.object({
    schedule: schedule(
      'Schedule of backups, as a cron expression. Without it, backups are made only on demand.',
    ).optional(),
    timeZone: nonEmptyText('Time zone of the schedule, such as Europe/Berlin.').default('Etc/UTC'),
    suspend: z.boolean().default(false).describe('Pause scheduled backups.'),
    executorImage: nonEmptyText(
      'Image of the backup executor. The default has the same version as the operator.',
    ).optional(),
    authPath: authPath
      .optional()
      .describe(
        'Path of the auth method that backups log in with, such as kubernetes. ' +
          'The default is openbao-operator-backup if it has the ' +
          'role, or else jwt; approle with appRoleSecretRef.',
      ),
    jwtAuthRole: nonEmptyText(
      'Role of the JWT or Kubernetes auth method that backups log in with. ' +
        'Without a login and without selfInit, the operator ' +
        'creates the role backup in a new cluster, and starts the first backup.',
    ).optional(),
    tokenSecretRef: secretRef('Secret with an OpenBao token under the key token. Each backup renews it.').optional(),
    appRoleSecretRef: secretRef(
      'Secret with the role ID and secret ID of an AppRole under the keys roleId and secretId.',
    ).optional(),
    target: bucketSchema.describe('Bucket for the backups.'),
    retention: retentionSchema.default({}).describe('When to delete old backups. Without it, all are kept.'),
    notifySecretRef: notifySecretRef('backup'),
    copies: copiesSchema.optional().describe('Other stores that each backup is copied to afterwards.'),
    timeout: duration(
      'Maximum duration of a backup run. The default is 1h, plus 10m for each GB of the latest backup.',
    ).optional(),
    resources: resources('Resource requests and limits of the backup pod.'),
    serviceAccountAnnotations: textMap('Annotations of the ServiceAccount, for workload identity.'),
    podLabels: textMap('Labels of the backup pod, for workload identity.'),
    podAnnotations: textMap('Annotations of the backup pod, such as one that disables a service mesh.'),
    env: variablesSchema
      .optional()
      .describe('Additional environment variables of the backup pod, such as executor settings without a field here.'),
    nodeSelector: textMap('Node selector of the backup pod. The default is that of the members.'),
    tolerations: z
      .array(toleration)
      .max(64)
      .optional()
      .describe('Tolerations of the backup pod. By default those of the members.'),
    priorityClassName: nonEmptyText('Priority class of the backup pod.').optional(),
    rehearsal: rehearsalSchema
      .optional()
      .describe(
        'Rehearsals of a restore: a sandbox, a temporary OpenBao without a network, opens the latest backup. ' +
          'Without it, none run.',
      ),
  }),
  {
    rule:
      '[has(self.jwtAuthRole), has(self.tokenSecretRef), has(self.appRoleSecretRef)].filter(given, ' +
      'given).size() <= 1',
    message: 'give exactly one way to log in to OpenBao: jwtAuthRole, tokenSecretRef or appRoleSecretRef',
  },
  {
    rule: '!has(self.authPath) || !has(self.tokenSecretRef)',
    message: 'authPath is not for tokenSecretRef, which needs no auth method: leave it out',
    fieldPath: '.authPath',
  },
  rehearsedCopyRule,
);

/** `spec.backup` with all defaults filled in. */
export type BackupSpec = z.output<typeof backupSchema>;

/** The duration that a run may take, after a backup of this size. */
export function backupTimeout({ timeout }: Pick<BackupSpec, 'timeout'>, bytes: number | undefined): string {
  return timeout ?? defaultTimeout(bytes, 'backup');
}
