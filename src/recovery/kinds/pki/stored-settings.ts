/** The settings of a PKI engine in a backup, as the API has them. */
import { isDeepStrictEqual } from 'node:util';
import { valuesSchema } from '../../../api/recovered.ts';
import type { MountStorage, Values } from '../../../archive/opened-backup.ts';
import { withoutEmpty } from '../../common/fields.ts';
import { oncePer } from '../once-per.ts';
import { replacedSettings } from './rebuilds.ts';
import { readEntry } from './stored-ca.ts';

const HOUR_SECONDS = 3_600;
const DAY_SECONDS = 24 * HOUR_SECONDS;

/** The storage key of each setting, in the order of writing: ACME needs the address of the cluster. */
const KEYS: Readonly<Record<string, string>> = {
  cluster: 'config/cluster',
  urls: 'urls',
  crl: 'config/crl',
  acme: 'config/acme',
  'auto-tidy': 'config/auto-tidy',
};

/** The defaults of OpenBao and Vault that are not empty. No two settings have a field of the same name among them. */
const DEFAULTS: Values = {
  // crl
  expiry: '72h',
  ocsp_expiry: '12h',
  auto_rebuild_grace_period: '12h',
  delta_rebuild_interval: '15m',
  max_crl_entries: 100_000,
  // acme
  allowed_issuers: ['*'],
  allowed_roles: ['*'],
  default_directory_policy: 'sign-verbatim',
  eab_policy: 'not-required',
  max_ttl: 90 * DAY_SECONDS,
  // auto-tidy
  interval_duration: 12 * HOUR_SECONDS,
  pause_duration: '0ms',
  page_size: 1_000,
  min_startup_backoff_duration: 300,
  max_startup_backoff_duration: 900,
  safety_buffer: 3 * DAY_SECONDS,
  issuer_safety_buffer: 365 * DAY_SECONDS,
  acme_account_safety_buffer: 30 * DAY_SECONDS,
  revocation_queue_safety_buffer: 2 * DAY_SECONDS,
};

/** The defaults for a setting with these fields. One of them depends on another field. */
export function defaultsFor({ safety_buffer: buffer = DEFAULTS['safety_buffer'] }: Values): Values {
  return { ...DEFAULTS, revoked_safety_buffer: buffer };
}

/** The API's names of stored fields, where they differ. */
const RENAMED = new Map([
  ['allowed_issuers=', 'allowed_issuers'],
  ['eab_policy_name', 'eab_policy'],
]);

/** The fields of a setting that are not defaults. */
export function changedFields(fields: Values): Values {
  const entries = Object.entries(withoutEmpty(fields));
  const defaults = defaultsFor(fields);
  return Object.fromEntries(entries.filter(([field, value]) => !isDeepStrictEqual(value, defaults[field])));
}

/** Turns a stored setting into the fields of the API that are not defaults. Durations are stored in nanoseconds. */
function fromStored(stored: Values): Values {
  const toApi = (field: string, value: unknown): unknown => {
    if (field === 'pause_duration') return `${Math.round(Number(value) / 1e6)}ms`;

    return typeof value === 'number' && /_(duration|buffer|ttl)$/.test(field) ? Math.round(value / 1e9) : value;
  };
  const entries = Object.entries({ ...stored, ...replacedSettings(stored) }).filter(([field]) => field !== 'version');
  return changedFields(
    Object.fromEntries(entries.map(([field, value]) => [RENAMED.get(field) ?? field, toApi(field, value)])),
  );
}

/** The settings of an engine by their names, without defaults. One that is damaged is undefined. */
export const storedSettings = oncePer(async (storage: MountStorage) => {
  const settings = new Map<string, Values | undefined>();
  for (const [name, key] of Object.entries(KEYS)) {
    const stored = storage.keys.includes(key) ? await readEntry(storage, key, valuesSchema) : {};
    settings.set(name, stored && fromStored(stored));
  }
  return settings;
});

/** The fields of a setting in a backup that are not defaults; undefined if it is damaged. */
export async function storedSetting(storage: MountStorage, name: string): Promise<Values | undefined> {
  return (await storedSettings(storage)).get(name);
}
