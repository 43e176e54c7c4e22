/** The known causes of answers that differ between two versions, with their remedies. */

const afterwards = (what: string, ...options: readonly string[]): string =>
  `AFTER the upgrade, write the ${what} again with ${options.map((option) => `${option}=true`).join(' and ')}, ` +
  'which the old version ignores. Until then these requests fail.';
const REFUSES_TOKEN = 'The new version refuses all requests of a token if a template of its policies yields /, + or *.';
const WITH_OPTIONS =
  'write the policy again with allow_slashes_in_identity_templates=true for /, ' +
  'and allow_wildcards_in_identity_templates=true for + and *';
const CHANGE_VALUES = 'BEFORE the upgrade, change these values, or give those who have them a rule without a template.';

interface Cause {
  readonly why: string;
  readonly remedy: string;
  /** The remedy for gained access, if the other one would leave a gap. */
  readonly ifGained?: string;
}

const CAUSES = {
  TemplateSlash: {
    why: 'The new version drops a rule whose template yields a slash.',
    remedy: afterwards('policy', 'allow_slashes_in_identity_templates'),
    ifGained: CHANGE_VALUES,
  },
  TemplateWildcard: {
    why: 'The new version drops a rule whose template yields + or *.',
    remedy: afterwards('policy', 'allow_wildcards_in_identity_templates'),
    ifGained: CHANGE_VALUES,
  },
  TemplateSlashAndWildcard: {
    why: 'The new version drops a rule whose template yields a slash, + or *.',
    remedy: afterwards('policy', 'allow_slashes_in_identity_templates', 'allow_wildcards_in_identity_templates'),
    ifGained: CHANGE_VALUES,
  },
  TemplateRefused: { why: REFUSES_TOKEN, remedy: `BEFORE the upgrade, change these values, or ${WITH_OPTIONS}.` },
  TemplateRefusedWithoutOption: {
    why: REFUSES_TOKEN,
    remedy: `BEFORE the upgrade, change these values. Or AFTER it, ${WITH_OPTIONS}: the old version ignores both.`,
  },
  NameCase: {
    why: 'The new version converts the name in this path to lowercase before it matches a rule.',
    remedy: 'BEFORE the upgrade, add the same rule with the name in lowercase.',
  },
  TemplateValue: { why: 'One of the versions drops a rule whose template yields + or *.', remedy: CHANGE_VALUES },
  CertificateComma: {
    why: 'The new version refuses a template that yields a comma.',
    remedy: afterwards('role', 'allow_commas_in_identity_templates'),
  },
  CertificateGlob: {
    why: 'The new version refuses a template that yields a *.',
    remedy: afterwards('role', 'allow_globs_in_identity_templates'),
  },
  CertificateWildcard: {
    why: 'The new version refuses a template that yields a *.',
    remedy: afterwards('role', 'allow_wildcards_in_identity_templates'),
  },
  SettingGone: {
    why: 'The new version does not have this setting.',
    remedy: 'BEFORE the upgrade, do without it, or replace it by one that both versions have.',
  },
  ScheduleGone: {
    why: 'Without a period, the new version changes the password of a static role every few seconds.',
    remedy: 'BEFORE the upgrade, write the role again with rotation_period.',
  },
  ListRule: {
    why: 'The versions choose different rules for listing a folder.',
    remedy:
      'BEFORE the upgrade, add a rule for the path as it is shown, with list or with deny. Both versions follow it.',
  },
  ParameterList: {
    why: 'The versions compare a list with the values of a rule differently.',
    remedy: 'BEFORE the upgrade, check which lists clients send. Deny a parameter as a whole if a list must not pass.',
  },
  EndpointGone: {
    why: 'The rule allows requests that the new version no longer serves.',
    remedy:
      'BEFORE the upgrade, move clients and rule to another endpoint, or delete the rule. ' +
      'Those for revoking and renewing are under sys/leases/.',
  },
  PolicyText: {
    why: 'A token with such a policy gets an error for every request.',
    remedy: 'BEFORE the upgrade, correct the policy.',
  },
  PluginMissing: {
    why: 'The data stays, but no request reaches it.',
    remedy: 'BEFORE the upgrade, move off it and remove it, or give the new servers its plugin.',
  },
} as const satisfies Record<string, Cause>;

/** The name of a known cause. */
export type UpgradeCause = keyof typeof CAUSES;

/** The cause of a difference and its remedy; undefined if it has no known cause. */
export function describeCause({
  cause,
  kind,
}: {
  readonly cause?: UpgradeCause | undefined;
  readonly kind: string;
}): string | undefined {
  if (cause === undefined) return undefined;
  const { why, remedy, ifGained = remedy }: Cause = CAUSES[cause];
  return `${why} ${kind === 'AccessGained' ? ifGained : remedy}`;
}
