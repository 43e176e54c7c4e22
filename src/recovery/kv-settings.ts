/** The settings that KV version 2 has for an engine and for each secret, with their defaults. */
const DEFAULTS = {
  max_versions: 0,
  cas_required: false,
  metadata_cas_required: false,
  delete_version_after: '0s',
  custom_metadata: null,
};

/** The settings in an engine's `config` or a secret's metadata that are not defaults, always in the same order. */
export function changedSettings(stored: Readonly<Record<string, unknown>> = {}): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(DEFAULTS)
      .filter(([name, standard]) => (stored[name] ?? standard) !== standard)
      .map(([name]) => [name, stored[name]]),
  );
}

/** Whether a result of {@link changedSettings} has any. */
export function hasSettings(changed: Readonly<Record<string, unknown>>): boolean {
  return Object.keys(changed).length > 0;
}

/** Whether two sets of values are the same. OpenBao returns keys in a fixed order. */
export function isSameJson(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}
