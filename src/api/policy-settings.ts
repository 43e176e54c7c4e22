import * as z from 'zod';

/** The fields that OpenBao's API has for an ACL policy besides its text. Vault has none. */
export const policySettingsSchema = z
  .object({
    expiration: z.string(),
    cas_required: z.boolean(),
    allow_wildcards_in_identity_templates: z.boolean(),
    allow_slashes_in_identity_templates: z.boolean(),
  })
  .partial();

/** The settings of a policy that are no defaults. */
export type PolicySettings = Readonly<z.output<typeof policySettingsSchema>>;

/** Takes the settings from the fields of a policy. */
export function policySettingsIn(fields: object): PolicySettings {
  const { expiration = '', ...flags } = policySettingsSchema.parse(fields);
  return {
    // A policy that never expires is stored with a time in the year 1.
    ...(Date.parse(expiration) > 0 && { expiration: new Date(expiration).toISOString() }),
    ...Object.fromEntries(Object.entries(flags).filter(([, isSet]) => isSet)),
  };
}
