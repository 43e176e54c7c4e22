import * as z from 'zod';
import { CRON_JOB_VARIABLE, NOTIFY_VARIABLES } from '../notify.ts';
import { type CelRule, nonEmptyText, shaped, withRules } from '../schema.ts';
import { type Setting, type SettingName, SETTINGS } from '../settings.ts';

/** Executor settings that the operator derives itself. */
const KNOWN = [
  'address',
  'caFile',
  'namespace',
  'cluster',
  'origin',
  'jobName',
  'acceptedBackup',
  'takeOver',
  'timeBudget',
  'reportFile',
] as const satisfies SettingName[];

/** An executor setting that the operator sets, from a field of `spec.backup` or by itself. */
export type GivenSetting =
  | (typeof KNOWN)[number]
  | {
      [Name in SettingName]: (typeof SETTINGS)[Name] extends { readonly field: string } ? Name : never;
    }[SettingName];

/** Variable with the path of the AWS web identity token. */
export const AWS_TOKEN_FILE = 'AWS_WEB_IDENTITY_TOKEN_FILE';

/** Variables that users set before there was a field for them. Their own value takes precedence. */
const WAS_WITHOUT_FIELD: readonly string[] = [
  SETTINGS.jwtMount.env,
  SETTINGS.tlsServerName.env,
  SETTINGS.clientCert.env,
  SETTINGS.clientKey.env,
];

const GIVEN = [
  ...KNOWN.map((name) => SETTINGS[name].env),
  ...Object.values<Setting<unknown>>(SETTINGS).flatMap(({ env, field }) =>
    field === undefined || WAS_WITHOUT_FIELD.includes(env) ? [] : [env],
  ),
  AWS_TOKEN_FILE,
  CRON_JOB_VARIABLE,
  ...Object.values(NOTIFY_VARIABLES).flatMap(({ success, failure }) => [success, failure]),
];

const keyOf = (what: string) =>
  z.object({
    name: nonEmptyText(`Name of the ${what}.`).max(253),
    key: nonEmptyText(`Key in the ${what}.`).max(253),
  });

const valueFrom = withRules(
  z.object({
    secretKeyRef: keyOf('Secret').optional().describe('A key of a Secret in the same namespace.'),
    configMapKeyRef: keyOf('ConfigMap').optional().describe('A key of a ConfigMap in the same namespace.'),
    fieldRef: z
      .object({ fieldPath: nonEmptyText('Path of the field.').max(253) })
      .optional()
      .describe('A field of the pod, such as status.hostIP.'),
    resourceFieldRef: z
      .object({ resource: nonEmptyText('Name of the resource.').max(63) })
      .optional()
      .describe('A request or limit of the container, such as limits.memory.'),
  }),
  {
    rule:
      '[has(self.secretKeyRef), has(self.configMapKeyRef), has(self.fieldRef), ' +
      'has(self.resourceFieldRef)].filter(given, given).size() == 1',
    message: 'give exactly one of secretKeyRef, configMapKeyRef, fieldRef and resourceFieldRef',
  },
);

const fields = {
  name: shaped(/^[A-Za-z_][-._A-Za-z0-9]*$/, 'is not the name of a variable: write it like HTTPS_PROXY').describe(
    'Name of the variable.',
  ),
  value: z.string().max(32_768).optional().describe('Value of the variable.'),
  valueFrom: valueFrom.optional().describe('Source of the value, instead of value.'),
};

/**
 * Environment variables of a container. The API server rejects duplicate names.
 * @param reserved rejects names that the operator sets itself
 */
export function variables(reserved: CelRule): z.ZodArray<z.ZodObject<typeof fields>> {
  const variable = withRules(z.object({ ...fields, name: withRules(fields.name, reserved) }), {
    rule: 'has(self.value) != has(self.valueFrom)',
    message: 'give exactly one of value and valueFrom',
  });
  return z
    .array(variable)
    .max(64)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] });
}

/** Variables of backup pods. */
export const variablesSchema = variables({
  rule: `!(self in [${GIVEN.map((name) => `'${name}'`).join(', ')}])`,
  message: 'the operator sets this variable itself: leave it out, and use the fields of spec.backup',
});
