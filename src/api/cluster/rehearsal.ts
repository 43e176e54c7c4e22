import * as z from 'zod';
import { defaultTimeout } from '../data-time.ts';
import { type CelRule, duration, nonEmptyText, resources, secretRef, shaped, withRules } from '../schema.ts';
import { copyName } from './copies.ts';
import { notifySecretRef } from './notify.ts';
import { serverVariables, serviceAccountTemplate } from './pod.ts';
import { schedule } from './schedule.ts';

const secretPath = withRules(
  shaped(
    /^[^\s/]+(\/[^\s/]+)+$/,
    'is not the API path of a secret: write it like secret/data/canary, without v1/',
    500,
  ),
  { rule: "!self.startsWith('v1/')", message: 'write the path without v1/, such as secret/data/canary' },
);

/**
 * The only seal of members that a rehearsal pod cannot use: the library of the device is in the image of the members.
 */
export const DEVICE_SEAL = 'pkcs11';

/** The default schedule of rehearsals: on Sundays at 05:00. */
export const WEEKLY = '0 5 * * 0';

/** `spec.backup.rehearsal` of an OpenBaoCluster. */
export const rehearsalSchema = z.object({
  schedule: schedule(
    'Schedule of rehearsals, as a cron expression in timeZone. ' +
      `Without it and afterBackups, they run at ${WEEKLY}, or with external only on demand.`,
  ).optional(),
  afterBackups: z
    .int()
    .min(1, 'must be at least 1')
    .max(10_000, 'must be at most 10000')
    .optional()
    .describe('Rehearse after this many backups since the last rehearsal.'),
  suspend: z.boolean().optional().describe('Run rehearsals only on demand.'),
  copy: copyName.optional().describe('Rehearse from this entry of copies, instead of from target.'),
  secretPath: secretPath
    .optional()
    .describe('Path of a secret that each backup must contain, such as secret/data/canary. Its value is never shown.'),
  image: nonEmptyText(
    'OpenBao image of the sandbox. ' +
      'The default is that of the members; with external, the version that the servers report.',
  ).optional(),
  sealSecretRef: secretRef(
    'external: Secret with seal.json, which has the seal stanza of the servers in JSON or HCL, ' +
      'and the files that it names, under ' +
      '/openbao/unseal. Without it, the sandbox stays sealed.',
  ).optional(),
  serviceAccountTemplate: serviceAccountTemplate(
    'Gives rehearsals their own ServiceAccount, <cluster>-rehearsal-serviceaccount, ' +
      'for a seal that uses workload identity. Without ' +
      'it they use that of backups.',
  ),
  notifySecretRef: notifySecretRef('rehearsal'),
  timeout: duration(
    'Maximum duration of a rehearsal. The default is 1h, plus 10m for each GB of the backup.',
  ).optional(),
  resources: resources(
    'Resource requests and limits of the rehearsal pod. ' +
      'Each replaces one of the defaults, which follow from the resources of a member ' +
      'and the size of the latest backup.',
  ),
  env: serverVariables
    .optional()
    .describe(
      'Additional environment variables of the sandbox, such as credentials of its seal. ' +
        "It also gets the members' env.",
    ),
});

/** `spec.backup.rehearsal` with all defaults filled in. */
export type RehearsalSpec = z.output<typeof rehearsalSchema>;

/** Rule between `spec.backup.rehearsal` and `spec.external`. */
export const rehearsalRule: CelRule = {
  rule:
    'has(self.external) || !has(self.backup) || !has(self.backup.rehearsal) || ' +
    '!has(self.backup.rehearsal.sealSecretRef)',
  message:
    'backup.rehearsal.sealSecretRef is only for external: leave it out, ' +
    'since the operator knows the seal of its own members',
  fieldPath: '.backup.rehearsal.sealSecretRef',
};

/** The duration that the rehearsal of a backup of this size may take. */
export function rehearsalTimeout({ timeout }: Pick<RehearsalSpec, 'timeout'>, bytes: number | undefined): string {
  return timeout ?? defaultTimeout(bytes, 'rehearsal');
}
